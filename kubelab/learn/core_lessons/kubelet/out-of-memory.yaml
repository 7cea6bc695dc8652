kind: Question
title: What if a pod exceeds its memory?
ask: The pod cache has a memory limit of 64 MiB, and starts to leak. Its node has plenty to spare. What happens?
view: node
subject: {pod: cache}
start:
  nodes: 2
  apply: [cache.yaml]
then: |
  kubectl exec cache -- touch /tmp/grow
  skip 5s
evidence:
- kubectl get pod cache
- kubectl describe pod cache | grep Reason
options:
- say: It borrows the node's spare memory.
  when: {shows: 'Running +0\s'}
  because: A container may exceed its request, but the kernel enforces its limit, however much is free.
- say: It is killed and restarted in place.
  when: {shows: OOMKilled}
  because: The kernel kills the container at its limit, and the kubelet starts a new one in the same pod.
- say: It is evicted from its node.
  when: {shows: 'Evicted|NotFound'}
  because: A kubelet evicts pods when the whole node is short of memory. A limit concerns only its container.
conclusion: A container that exceeds its memory limit is killed, however much memory the node has left.
try: Type `kubectl describe pod cache`, and find its limit. What did its request default to?
