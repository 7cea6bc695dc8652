kind: Question
title: What if I delete a StatefulSet?
ask: You delete everything in db.yaml, to start again from nothing. What happens to the two claims and their disks?
files: [db.yaml]
start:
  nodes: 2
  apply: [db.yaml]
  do: |
    kubectl rollout status statefulset db
    kubectl exec db-0 -- touch /data/order.txt
then: |
  kubectl delete -f db.yaml
  skip 20s
evidence:
- kubectl get pv -o custom-columns=DISK:.metadata.name,STATUS:.status.phase,CLAIM:.spec.claimRef.name
options:
- say: The claims and the disks are deleted.
  when: {shows: DISK, lacks: data-db}
  because: The StatefulSet owns its pods, but by default not its claims, so the garbage collector leaves them.
- say: The claims and the disks stay.
  when: {shows: '(Bound.*){2}'}
  because: The claims have no owner and are not in the file, so nothing deletes them.
- say: The claims go, and the disks stay.
  when: {shows: Released}
  because: The claims stay too, so a new StatefulSet with the same name would use them.
conclusion: Deleting a StatefulSet leaves its claims and their data behind.
try: Type `kubectl delete pvc data-db-0`, and press End. What happens to its disk?
