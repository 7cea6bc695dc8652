kind: Question
title: What if I scale up a StatefulSet?
ask: db-0 and db-1 each have the file order.txt on their disks, and you add a third replica. What does db-2 get?
start:
  nodes: 3
  apply: [db.yaml]
  do: |
    kubectl rollout status statefulset db
    kubectl exec db-0 -- touch /data/order.txt
    kubectl exec db-1 -- touch /data/order.txt
then: |
  kubectl scale statefulset db --replicas=3
  skip 20s
evidence:
- kubectl describe pod db-2 | grep ClaimName
- kubectl exec db-2 -- ls /data/order.txt
options:
- say: It gets a disk with no files.
  when: {shows: 'data-db-2.*No such file'}
  because: The controller creates a claim from the template, and the provisioner creates an empty volume for it.
- say: It gets a copy of db-1's disk.
  when: {shows: data-db-2, lacks: No such file}
  because: A replica is a copy of the pod template. The StatefulSet controller never looks at what is on a disk.
- say: It gets to share db-0's disk.
  when: {shows: data-db-0}
  because: Each pod gets a claim of its own from volumeClaimTemplates.
conclusion: A new replica gets an empty disk, because a StatefulSet copies no data.
try: Type `kubectl scale statefulset db --replicas=1`, and press End. How many disks are left?
