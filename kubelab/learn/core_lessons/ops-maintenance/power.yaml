kind: Question
title: What if a node with a protected pod loses power?
ask: web has 2 pods, and its budget requires 2. node-1 loses power. How many are available a minute later?
start:
  nodes: 2
  with: {dns: false}
  do: |
    kubectl apply -f budget.yaml
    kubectl create deployment web --image=nginx:1.27 --replicas=2
    settle
then: |
  stop_node node-1
  skip 1m
evidence:
- kubectl get pdb
- kubectl get deployment web
options:
- say: Two, because the budget adds a pod.
  when: {shows: 'web +2/2'}
  because: A budget creates nothing. The lost pod is replaced after about six minutes, as it would be without one.
- say: One, although the budget requires two.
  when: {shows: 'web +1/2'}
  because: A budget can only make the API server refuse a requested eviction, such as a drain's. It cannot keep a pod alive.
conclusion: A budget limits requested evictions, and does not protect against failures.
try: Type `skip 6m`, and press End. Does the budget hold up the replacement?
