kind: Question
title: What if a pod fits on no node?
ask: Each node has about 2 CPUs free, and big-pod asks for 3. What will happen to it?
view: scheduler
subject: {pod: big-pod}
files: [big.yaml]
start: {apply: [half-full.yaml]}
then: |
  kubectl apply -f big.yaml
  settle
options:
- say: The pod runs, split over two nodes.
  when: {kubectl: "get pod big-pod -o jsonpath={.spec.nodeName}", matches: node.*node}
  because: A pod's containers share one machine, so the scheduler checks each node by itself.
- say: The pod runs on one node, more slowly.
  when: {kubectl: get pods --field-selector=status.phase=Running -o name, count: 4}
  because: A request is a reservation. The scheduler never promises more CPU than a node has left.
- say: The pod stays Pending.
  when: {kubectl: "get pod big-pod -o jsonpath={.status.phase}", says: Pending}
  because: Almost 6 CPUs are free in total, but a pod runs on one node, and no node has 3.
- say: Another pod is evicted to make room.
  when: {kubectl: get pods -o name, count: 3}
  because: Only a pod with a higher priority can displace another, and these pods are all equal.
try: Drag the CPU slider down. What is the largest request that fits?
