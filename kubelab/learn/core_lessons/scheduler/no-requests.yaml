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
options:
- say: The pod is refused without requests.
  when: {kubectl: get pod app-1, fails: not found}
  because: Requests are optional, unless a ResourceQuota in the namespace demands them.
- say: The pod waits, because the nodes are full.
  when: {kubectl: "get pod app-1 -o jsonpath={.status.phase}", says: Pending}
  because: The scheduler compares requests, not usage, and a request of zero fits even on a full node.
- say: The pod runs, with nothing reserved for it.
  when: {kubectl: "get pod app-1 -o jsonpath={.status.phase}/{.status.qosClass}", says: Running/BestEffort}
  because: A request of zero always fits. The pod may use whatever is idle, but is evicted first when memory runs short.
try: Type `kubectl describe pod app-1`, and find its QoS class.
