kind: Question
title: Does a pod leave a stopped node?
ask: The node of the only pod stops. Is a pod of web Ready seven minutes later?
start:
  nodes: 2
  do: |
    kubectl cordon node-2
    kubectl create deployment web --image=nginx:1.27
    settle
    kubectl uncordon node-2
then: |
  stop_node node-1
  skip 1m
  kubectl get nodes
  skip 6m
evidence:
- kubectl get deployment web
options:
- say: No, the pod waits for its node.
  when: {shows: 0/1}
  because: The pod is evicted after five minutes.
- say: Yes, on the other node.
  when: {shows: 1/1}
  because: The ReplicaSet replaces the evicted pod.
conclusion: A pod tolerates an unreachable node for five minutes.
