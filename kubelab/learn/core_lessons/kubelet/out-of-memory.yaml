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
options:
- say: It borrows the node's spare memory.
  when: {kubectl: get pod cache, matches: "Running +0 "}
  because: A container may exceed its request, but the kernel enforces its limit, however much is free.
- say: The container is killed and restarted.
  when: {kubectl: "get pod cache -o jsonpath={..reason}", matches: OOMKilled}
  because: The kernel kills the container at its limit, and the kubelet starts a new one in the same pod.
- say: The pod moves to a larger node.
  when: {kubectl: get events --field-selector=reason=Scheduled -o name, count: 2}
  because: A pod never changes its node, and its limit would be the same on any other.
try: Type `kubectl describe pod cache`, and find the reason in its last state.
