kind: Question
title: What if a pod's data is on a full node?
ask: db-pod keeps its data on a disk in node-1. It asks for 2 CPUs, and node-1 has 1 free. What happens?
view: scheduler
subject: {pod: db-pod}
files: [db.yaml]
start:
  with: {dns: false}
  apply: [loaded.yaml, disk.yaml]
then: |
  kubectl apply -f db.yaml
  settle
evidence:
- kubectl get pod db-pod
- kubectl events --for pod/db-pod | tail -1
options:
- say: The pod waits for room on node-1.
  when: {shows: 'Pending.*FailedScheduling'}
  because: node-1 has the disk but no room, and the other nodes have room but cannot reach the disk.
- say: The pod takes its data elsewhere.
  when: {shows: 'to node-[23]'}
  because: Kubernetes does not move data between nodes. A node that cannot reach the volume fails a filter.
- say: The pod squeezes onto node-1.
  when: {shows: to node-1}
  because: A node must pass every filter. Having the disk does not make up for lacking CPU.
conclusion: A pod can run only where its volume can be reached.
try: Drag the CPU request slider down to 1. Does the pod get the emptiest node?
