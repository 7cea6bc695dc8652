kind: Question
title: What if the quorum is lost?
ask: Both followers stop, and only the leader is left. What happens to your next write?
view: raft
start:
  nodes: 1
  with: {etcd: 3}
  do: |
    etcdctl put /demo/color red
    skip 2s
then: |
  stop $follower1
  stop $follower2
  ! etcdctl --endpoints=$leader:2379 put /demo/color blue
options:
- say: The leader commits it alone.
  when: {result: 3, says: OK}
  because: A write needs a majority of all members, including the stopped ones. One of three is not enough.
- say: It times out, uncommitted.
  when: {result: 3, fails: true}
  because: The leader cannot tell dead members from a cut network, so it commits nothing without a majority.
try: Start one of the stopped members. Is blue committed after all?
