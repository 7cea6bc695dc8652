kind: Question
title: What if I drain a node?
ask: web has one pod on each node, and you drain node-1. What happens to the pod there?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    kubectl expose deployment web --port=80
    settle
then: |
  kubectl drain node-1 --ignore-daemonsets
  skip 30s
options:
- say: The same pod moves to another node.
  when: {always_ready: app=web, pods: 3}
  because: A pod never changes its node. It is deleted, and its ReplicaSet creates a different one.
- say: The pod is evicted, and a new one starts.
  when: {kubectl: "get pods --field-selector=spec.nodeName!=node-1,status.phase=Running -o name", count: 3}
  because: A drain cordons the node and evicts its pods. The replacement cannot go to a cordoned node.
- say: The pod stays. Only new pods keep away.
  when: {kubectl: get pods --field-selector=spec.nodeName=node-1 -o name, count: 1}
  because: That is what a cordon does. A drain also evicts the pods that are there.
try: Type `kubectl uncordon node-1`. Does a pod move back?
