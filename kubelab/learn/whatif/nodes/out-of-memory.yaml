kind: Question
title: What if a pod exceeds its memory?
ask: cache has a memory limit of 64 MiB, but it needs 90. Its node has plenty to spare. What happens?
view: node
subject: {pod: cache}
files: [cache.yaml]
start: {nodes: 2}
then: |
  kubectl apply -f cache.yaml
  skip 10s
options:
- say: It borrows the node's spare memory.
  when: {kubectl: get pod cache, matches: "Running +0 "}
  because: A container may exceed its request, but the kernel enforces its limit, however much is free.
- say: It is killed, again and again.
  when: {kubectl: "get pod cache -o jsonpath={..reason}", matches: OOMKilled}
  because: The kernel kills the process at its limit. The kubelet restarts it, and waits longer each time.
- say: It stays Pending.
  when: {kubectl: "get pod cache -o jsonpath={.status.phase}", says: Pending}
  because: The scheduler sees only what a pod declares, and 64 MiB fit. It cannot know what the program will use.
try: Type `kubectl describe pod cache`, and find the reason and the exit code.
