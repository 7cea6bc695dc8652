kind: Question
title: What if a kubelet stops?
ask: The kubelet on node-1 stops, but the machine stays on. What happens to web's pod there within seven minutes?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    kubectl expose deployment web --port=80
    settle
then: |
  stop kubelet/node-1
  skip 1m
  skip 310s
evidence:
- kubectl get pods -o wide | grep node-1
- ssh node-1 crictl ps --name nginx
options:
- say: It stops, and is replaced.
  when: {shows: CONTAINER, lacks: 'Running +nginx'}
  because: The runtime runs the containers. The kubelet only tells it what to start and stop.
- say: It runs on, and is not replaced.
  when: {shows: 'Running +nginx', lacks: Terminating}
  because: Without heartbeats, the control plane cannot tell this from a dead node, and marks its pods as not ready.
- say: It runs on, but is replaced.
  when: {shows: 'Terminating.*Running +nginx'}
  because: The container never notices. But without heartbeats, the pod is marked not ready, and replaced 5 minutes later.
conclusion: Containers outlive their kubelet, but the control plane treats the silent node as dead.
try: Type `start kubelet/node-1`, and step. What does the kubelet do with the old pod?
