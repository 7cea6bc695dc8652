kind: Question
title: What if two clients write at once?
ask: Alice and Bob both see that the lock is free. Each writes their name, on condition that it still is. Who holds it?
view: etcd
subject: {prefix: /demo/}
start:
  nodes: 1
  do: etcdctl put /demo/lock free
then: |
  etcdctl txn <<EOF
  value("/demo/lock") = "free"

  put /demo/lock alice

  EOF
  etcdctl txn <<EOF
  value("/demo/lock") = "free"

  put /demo/lock bob

  EOF
options:
- say: Alice, who is first, gets the lock.
  when: {etcdctl: get /demo/lock --print-value-only, says: alice}
  because: etcd compares and writes in one step, so Bob's condition is false. The API server uses this to detect conflicts.
- say: Bob, who is last, gets the lock.
  when: {etcdctl: get /demo/lock --print-value-only, says: bob}
  because: The last plain put wins, but a transaction checks its condition first, and the lock is no longer free.
- say: Both writes fail, because they conflict.
  when: {etcdctl: get /demo/lock --print-value-only, says: free}
  because: etcd puts all writes in one order, and the first one meets no conflict.
try: Type `etcdctl put /demo/lock bob`, which has no condition.
