kind: Question
title: What if a node loses its network?
ask: node-1 keeps running, but it can no longer reach the control plane. What happens to web's pod there?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    kubectl expose deployment web --port=80
    settle
then: |
  partition node-1 from apiserver-1
  skip 7m
options:
- say: The cut-off kubelet stops its pod.
  when: {ssh: node-1 "crictl ps", lacks: nginx}
  because: A kubelet that hears nothing changes nothing. It keeps its containers running.
- say: The pod is left alone, since it still runs.
  when: {kubectl: get pods -o name, count: 3}
  because: The control plane sees only that the heartbeats stop, so it treats the node as dead.
- say: The pod is replaced, but keeps running too.
  when: {kubectl: get pods -o name, count: 4}
  because: The control plane cannot tell this from a dead node, and evicts the pod. Its kubelet never hears of that.
try: Type `heal`. What happens to the old pod when the node comes back?
