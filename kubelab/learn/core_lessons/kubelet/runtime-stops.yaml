kind: Question
title: What if containerd stops?
ask: containerd stops on node-1, but its kubelet keeps running. What does the control plane learn?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    kubectl expose deployment web --port=80
    settle
then: |
  stop runtime/node-1
  skip 1m
options:
- say: The node stays Ready, since its heartbeats go on.
  when: {wait: node/node-1 condition=Ready=True, within: 1}
  because: The kubelet checks its runtime, and reports a node that cannot start containers as NotReady.
- say: The kubelet reports the node as NotReady.
  when: {wait: node/node-1 condition=Ready=False, within: 1}
  because: The kubelet can start and stop nothing without the runtime, so it says that the node should get no pods.
- say: The node stops sending heartbeats.
  when: {wait: node/node-1 condition=Ready=Unknown, within: 1}
  because: The heartbeats come from the kubelet, which is not a container and keeps reporting.
try: Type `start runtime/node-1`. Does the node recover by itself?
