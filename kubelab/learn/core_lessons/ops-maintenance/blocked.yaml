kind: Question
title: What if a budget requires every pod?
ask: web has 2 pods, and its budget requires 2. node-2 has plenty of room. You drain node-1. What happens?
start:
  nodes: 2
  with: {dns: false}
  do: |
    kubectl apply -f budget.yaml
    kubectl create deployment web --image=nginx:1.27 --replicas=2
    settle
then: "! kubectl drain node-1 --ignore-daemonsets --timeout=30s"
evidence:
- kubectl get pods -o wide
options:
- say: The drain gives up, and the pod stays.
  when: {shows: 'Running[^\n]*node-1'}
  because: A replacement is created only after an eviction, and the budget allows none. Waiting does not change that.
- say: A third pod starts, and then the old one goes.
  when: {shows: 'node-2.*node-2'}
  because: A rollout can add a pod first, but a drain only evicts. The ReplicaSet has its 2 pods, and creates no more.
- say: The pod is deleted when the time is up.
  when: {shows: web, lacks: node-1}
  because: The timeout only makes kubectl stop trying. It never overrides a budget.
conclusion: A budget with no pod to spare blocks a drain for good.
try: Type `kubectl get pdb`, and then `kubectl get nodes`. Is node-1 still cordoned?
