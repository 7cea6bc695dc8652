kind: Question
title: What if a kubelet stops?
ask: The kubelet on node-1 stops, but the machine stays on. What happens to web's pod there?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    kubectl expose deployment web --port=80
    settle
then: |
  stop kubelet/node-1
  skip 1m
options:
- say: The pod stops with its kubelet.
  when:
    after: |
      start kubelet/node-1
      skip 15s
    kubectl: get pods --field-selector=spec.nodeName=node-1 -o jsonpath={..restartCount}
    least: 1
  because: The runtime runs the containers. The kubelet only tells it what to start and stop.
- say: The pod runs on, and stays Ready.
  when: {kubectl: "get deployment web -o jsonpath={.status.readyReplicas}", says: "3"}
  because: Without heartbeats, the control plane cannot tell this from a dead node, and marks its pods as not ready.
- say: The pod runs on, but is given up as lost.
  when:
    after: |
      start kubelet/node-1
      skip 15s
    kubectl: get pods --field-selector=spec.nodeName=node-1 -o jsonpath={..restartCount}
    says: "0"
  because: The container never notices. But without heartbeats, the pod is marked not ready, and replaced 5 minutes later.
try: Type `start kubelet/node-1`. What does the kubelet do with the old pod?
