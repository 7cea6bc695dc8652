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
options:
- say: The key stays until a client deletes it.
  when: {etcdctl: get /demo/lock --print-value-only, says: alice}
  because: That is true of a key without a lease. A lease exists so that a crashed client cannot hold a lock forever.
- say: etcd deletes the key.
  when: {etcdctl: get /demo/lock, says: ""}
  because: When a lease expires, etcd deletes its keys and tells their watchers. Kubernetes expires Events in this way.
try: Type `etcdctl lease list`. Is the lease itself still there?
