kind: Question
title: What if I cordon a node and add a pod?
ask: web has one pod on each of two nodes. You cordon node-1, and scale web to 3. Where do its pods run?
start:
  nodes: 2
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=2
    settle
then: |
  kubectl cordon node-1
  kubectl scale deployment web --replicas=3
  skip 10s
evidence:
- kubectl get pods -o wide
options:
- say: One on node-1, and two on node-2.
  when: {shows: 'node-2.*node-2', lacks: 'node-2.*node-2.*node-2'}
  because: The scheduler filters out a cordoned node for the new pod. Nothing acts on the pod that is already there.
- say: Zero on node-1, and three on node-2.
  when: {shows: 'node-2.*node-2.*node-2'}
  because: That takes a drain. A cordon matters only to the scheduler, which never looks at a pod again after binding it.
- say: Two on node-1, and one on node-2.
  when: {shows: 'node-1.*node-1'}
  because: node-1 is still Ready, but it is marked as unschedulable, so the scheduler filters it out.
conclusion: A cordon keeps new pods away, and leaves running pods where they are.
try: Type `kubectl get nodes`. Is node-1 still Ready?
