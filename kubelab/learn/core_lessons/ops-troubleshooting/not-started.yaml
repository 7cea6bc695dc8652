kind: Question
title: Which command explains a pod that does not start?
ask: Now a pod appears and gets a node, but its container never starts. Which command shows the full reason?
files: [orders.yaml]
start: {nodes: 2}
then: |
  kubectl create serviceaccount orders
  kubectl apply -f orders.yaml
  skip 30s
evidence:
- kubectl logs deployment/orders
- kubectl describe pods --show-events | grep 'Failed to pull'
options:
- say: Run kubectl logs deployment/orders.
  when: {shows: 'start worker'}
  because: The program has never run, so it has written no log. The error says only that the container is waiting.
- say: Run kubectl describe replicaset.
  when: {shows: 'Error creating'}
  because: The ReplicaSet has created its pod, so that link now works. The next ones report on the pod.
- say: Run kubectl describe pod NAME.
  when: {shows: 'nginx:1.72.*not found'}
  because: The kubelet records why it cannot start a container as an event of the pod.
conclusion: Until a container has started, the reason is in the pod's events, and there is no log.
try: Type `kubectl events --types=Warning`. Is it a quicker way to the same reason?
