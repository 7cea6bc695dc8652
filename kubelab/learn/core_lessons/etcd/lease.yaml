kind: Question
title: What if a lease runs out?
ask: Alice takes a lock with an 8-second lease, and never renews it. What happens to the key?
view: etcd
subject: {prefix: /demo/}
start:
  nodes: 1
  do: etcdctl put /demo/color red
then: |
  etcdctl put /demo/lock alice --lease=$(etcdctl lease grant 8 | cut -d' ' -f2)
  skip 10s
evidence:
- etcdctl get /demo/ --prefix
options:
- say: The key stays as it is.
  when: {shows: '/demo/lock\nalice'}
  because: That is true of a key without a lease. A lease exists so that a crashed client cannot hold a lock forever.
- say: The key is deleted.
  when: {shows: '/demo/color', lacks: '/demo/lock'}
  because: When a lease expires, etcd deletes its keys and tells their watchers. Kubernetes expires Events in this way.
- say: The key is emptied.
  when: {shows: '/demo/lock', lacks: alice}
  because: etcd never changes a value by itself. It deletes the keys of an expired lease.
conclusion: A key with a lease lasts only as long as its client renews that lease.
try: Type `etcdctl put /demo/lock bob`, and then `skip 1m`. Does a key without a lease expire?
