kind: Question
title: What if a pod's preferred node is full?
ask: fast-pod prefers node-1, the only node with an SSD. It asks for 2 CPUs, and node-1 has 1 free. What happens?
view: scheduler
subject: {pod: fast-pod}
files: [fast.yaml]
start:
  with: {dns: false}
  apply: [loaded.yaml]
  do: kubectl label node node-1 disk=ssd
then: |
  kubectl apply -f fast.yaml
  settle
evidence:
- kubectl describe pod fast-pod | grep scheduler
- kubectl get nodes -L disk
options:
- say: The pod squeezes onto node-1.
  when: {shows: to node-1}
  because: A preference only earns points, and a node that fails a filter is never scored.
- say: The pod waits for room on node-1.
  when: {shows: ssd, lacks: assigned}
  because: It would wait if the affinity were required. A preference never rules a node out.
- say: The pod goes to another node.
  when: {shows: 'to node-[23]'}
  because: Filters come first, so node-1 is out before the preference counts. The best of the other nodes wins.
conclusion: A preference earns points, but no score makes up for a failed filter.
try: Drag the CPU request slider down to 1. Which node would win?
