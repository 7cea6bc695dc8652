kind: Question
title: Which command explains a missing pod?
ask: The Deployment orders is accepted, but kubectl get pods lists no pod. Which command shows why?
files: [orders.yaml]
start: {nodes: 2}
then: |
  kubectl apply -f orders.yaml
  skip 10s
evidence:
- kubectl describe pods
- kubectl describe replicaset | tail -1
options:
- say: Run kubectl describe pods.
  when: {shows: 'Events:'}
  because: No pod exists, so there is nothing to describe. Go back one link, to the object that should create it.
- say: Run kubectl describe replicaset.
  when: {shows: 'serviceaccount "orders" not found'}
  because: The ReplicaSet controller records each refused request as an event of the ReplicaSet.
- say: Run kubectl logs deployment/orders.
  when: {shows: 'nginx'}
  because: A log comes from a container, and without a pod there is no container.
conclusion: When a pod is missing, ask the object that should have created it.
try: Type `kubectl describe deployment orders`. Which condition points to the ReplicaSet?
