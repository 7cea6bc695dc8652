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
evidence:
- etcdctl get /demo/lock
options:
- say: Alice, because she is first.
  when: {shows: alice}
  because: etcd compares and writes in one step, so Bob's condition is false. The API server uses this to detect conflicts.
- say: Bob, because he is last.
  when: {shows: bob}
  because: The last plain put wins, but a transaction checks its condition first, and the lock is no longer free.
- say: Neither, because they conflict.
  when: {shows: free}
  because: etcd puts all writes in one order, and the first one meets no conflict.
conclusion: A transaction compares and writes in one step, so only one client can win.
try: Type `etcdctl put /demo/lock bob`, which has no condition.
