kind: Question
title: What if I delete a pod of a StatefulSet?
ask: The StatefulSet db has the pods db-0 and db-1. You delete db-0, whose disk holds the file order.txt. What replaces it?
start:
  nodes: 2
  apply: [db.yaml]
  do: |
    kubectl rollout status statefulset db
    kubectl exec db-0 -- touch /data/order.txt
    skip 2m
then: |
  kubectl delete pod db-0
  skip 20s
evidence:
- kubectl exec db-0 -- ls /data
- kubectl get pod db-0 --no-headers
options:
- say: A pod db-2, with a new disk.
  when: {shows: NotFound}
  because: Two replicas always means db-0 and db-1, so the controller fills the gap.
- say: A pod db-0, with a new disk.
  when: {shows: 'db-0 +1/1', lacks: order.txt}
  because: The claim data-db-0 still exists, and every pod with the name db-0 uses it.
- say: A pod db-0, with the old disk.
  when: {shows: 'order.txt.*db-0 +1/1'}
  because: The controller reuses the name, and the name leads to the claim data-db-0.
conclusion: A StatefulSet's pod comes back with the same name and the same disk.
try: Type `kubectl exec db-1 -- curl -sSI db-0.db`. Does the name lead to the new pod?
