kind: Question
title: What if a node dies?
ask: web has one pod on each node, and node-1 loses power. When does web have 3 running pods again?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    kubectl expose deployment web --port=80
    settle
    load http://web/ 20
    skip 3s
then: |
  stop_node node-1
  skip 1m
options:
- say: The pod is replaced within a minute.
  when: {kubectl: "get deployment web -o jsonpath={.status.readyReplicas}", says: "3"}
  because: It takes nearly a minute just to mark the node NotReady. Its pods then get 300 seconds in case it returns.
- say: The pod is replaced after 6 minutes.
  when: {after: skip 4m, wait: "deployment/web jsonpath={.status.readyReplicas}=3", within: 90}
  because: The node is marked NotReady after about 50 seconds, and its pods tolerate that for 300 more.
- say: The pod waits until node-1 comes back.
  when: {after: skip 6m, kubectl: "get deployment web -o jsonpath={.status.readyReplicas}", says: "2"}
  because: After 300 seconds on an unreachable node, the pod is evicted, and its ReplicaSet creates another.
try: Switch node-1 on again. What happens to its old pod?
