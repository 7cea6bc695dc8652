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
evidence:
- kubectl get pod big-pod
- kubectl describe pod big-pod | tail -1
options:
- say: It runs, split over two nodes.
  when: {shows: 'assigned.*assigned'}
  because: A pod's containers share one machine, so the scheduler checks each node by itself.
- say: It runs on one node, but more slowly.
  when: {shows: Running, lacks: FailedScheduling}
  because: A request is a reservation. The scheduler never promises more CPU than a node has left.
- say: It waits, and the other pods stay.
  when: {shows: 'Pending.*Insufficient cpu'}
  because: Almost 6 CPUs are free in total, but a pod runs on one node, and no node has 3.
- say: It runs, and another pod is evicted.
  when: {shows: 'Running.*FailedScheduling'}
  because: Only a pod with a higher priority can displace another, and these pods are all equal.
conclusion: A pod's requests must fit on a single node, or the pod stays Pending.
try: Drag the CPU request slider down. What is the largest request that fits?
