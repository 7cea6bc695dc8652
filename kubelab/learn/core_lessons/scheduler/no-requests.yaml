kind: Question
title: What if a pod has no requests?
ask: Requests have reserved nearly all the CPU, and the new pod app-1 has no requests or limits. Is it scheduled?
view: scheduler
subject: {pod: app-1}
start:
  nodes: 2
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=0
    kubectl set resources deployment web --requests=cpu=3900m
    kubectl scale deployment web --replicas=2
    settle
then: |
  kubectl run app-1 --image=nginx:1.27
  settle
evidence:
- kubectl describe pod app-1 | grep -E '^Node:|^QoS|assigned'
options:
- say: It is refused by the API server.
  when: {shows: NotFound}
  because: Requests are optional, unless a ResourceQuota in the namespace demands them.
- say: It waits until a node has room.
  when: {shows: 'Node: +<none>'}
  because: The scheduler compares requests, not usage, and a request of zero fits even on a full node.
- say: It is placed on one of the full nodes.
  when: {shows: 'Node: +node-\d.*BestEffort'}
  because: A request of zero always fits. The pod may use whatever is idle, but is evicted first when memory runs short.
conclusion: The scheduler counts only requests, so a pod without any fits on a full node.
try: Drag the CPU request slider up. Would the pod still fit?
