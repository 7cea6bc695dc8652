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
  skip 310s
evidence:
- kubectl get pods -o wide
options:
- say: Within a minute.
  when: {shows: '(Running +0 +[56]m.*){3}', count: 5}
  because: It takes nearly a minute just to mark the node NotReady. Its pods then get 300 seconds in case it returns.
- say: After about 6 minutes.
  when: {shows: 'Running +0 +\d+s'}
  because: The node is marked NotReady after about 50 seconds, and its pods tolerate that for 300 more.
- say: When node-1 comes back.
  when: {shows: Running, count: 4}
  because: After 300 seconds on an unreachable node, the pod is evicted, and its ReplicaSet creates another.
conclusion: Kubernetes redirects the traffic within a minute, but replaces the pod only after about six.
try: Type `kubectl describe node node-1`, and find its taints.
