kind: Question
title: What if most etcd members are down?
ask: Two of etcd's three members stop, and only the leader is left. What happens to your next write?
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
evidence:
- 3
options:
- say: The leader commits it alone.
  when: {result: 3, says: OK}
  because: A write needs a majority of all members, including the stopped ones. One of three is not enough.
- say: The leader fails to commit it.
  when: {result: 3, fails: true}
  because: One of three members is not a majority, so it commits nothing, and soon stops being the leader.
conclusion: Without a quorum, etcd commits nothing.
try: Start a member again under ⋯ › Members, and press End. Is blue committed after all?
