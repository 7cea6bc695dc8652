kind: Question
title: What if the network splits five members?
ask: The network cuts the leader and one follower off from the other three. Which side can still commit writes?
view: raft
start:
  nodes: 1
  with: {etcd: 5, dns: false}
  do: |
    etcdctl put /demo/color red
    skip 2s
then: |
  partition $leader $follower1 from $follower2 $follower3 $follower4
  ! etcdctl --endpoints=$leader:2379 put /demo/color blue
options:
- say: Only the two with the leader.
  when: {result: 2, says: OK}
  because: Two of five members are no quorum, so the old leader commits nothing, and steps down.
- say: Both sides can.
  when: {etcdctl: "--endpoints=$leader:2379 get /demo/color --print-value-only", says: blue}
  because: A write needs three of the five members, and only one side can have that many.
- say: Only the three.
  when: {etcdctl: "--endpoints=$leader:2379 put /demo/color green", says: OK}
  because: Three of five members are a quorum, so they elect a new leader. The other two commit nothing.
- say: Neither side can.
  when: {etcdctl: "--endpoints=$leader:2379 put /demo/color green", fails: true}
  because: etcd does not need every member. Three of five are a quorum, and elect a new leader.
try: Press Heal, and then Step. What happens to the uncommitted blue?
