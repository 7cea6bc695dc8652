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
evidence:
- etcdctl --endpoints=etcd-1:2379,etcd-2:2379,etcd-3:2379,etcd-4:2379,etcd-5:2379 endpoint health
options:
- say: Only the side with two.
  when: {shows: '(is healthy.*){2}', lacks: '(is healthy.*){3}'}
  because: Two of five members are not a quorum, so the old leader commits nothing, and steps down.
- say: Both of the sides.
  when: {shows: '(is healthy.*){5}'}
  because: A write needs three of the five members, and only one side can have that many.
- say: Only the side with three.
  when: {shows: '(is healthy.*){3}', lacks: '(is healthy.*){4}'}
  because: Three of five members are a quorum, so they elect a new leader. The other two commit nothing.
- say: Neither of the sides.
  when: {shows: unhealthy, lacks: is healthy}
  because: etcd does not need every member. Three of five are a quorum, and elect a new leader.
conclusion: Only the side with a quorum can commit writes, so there are never two versions of the truth.
try: Press Heal, and then Step. What happens to the uncommitted blue?
