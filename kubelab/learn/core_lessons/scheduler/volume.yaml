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
options:
- say: The pod stays Pending.
  when: {kubectl: "get pod db-pod -o jsonpath={.status.phase}", says: Pending}
  because: node-1 has the disk but no room, and the other nodes have room but cannot reach the disk.
- say: Its data is copied to another node.
  when: {kubectl: "get pod db-pod -o jsonpath={.spec.nodeName}", matches: "node-[23]"}
  because: Kubernetes does not move data between nodes. A node that cannot reach the volume fails a filter.
- say: The pod squeezes onto node-1.
  when: {kubectl: "get pod db-pod -o jsonpath={.spec.nodeName}", says: node-1}
  because: A node must pass every filter. Having the disk does not make up for lacking CPU.
try: Drag the CPU slider down to 1. Does the pod get the emptiest node?
