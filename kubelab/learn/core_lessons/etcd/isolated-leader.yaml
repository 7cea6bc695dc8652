kind: Question
title: What if the leader is cut off?
ask: You cut the leader off, and ask it to change red to blue. Then the network heals. What is the color?
view: raft
start:
  nodes: 1
  with: {etcd: 3}
  do: |
    etcdctl put /demo/color red
    skip 2s
then: |
  partition $leader from $follower1 $follower2
  ! etcdctl --endpoints=$leader:2379 put /demo/color blue
  heal
  skip 5s
evidence:
- etcdctl --endpoints=etcd-1:2379 get /demo/color --consistency=s --print-value-only
- etcdctl --endpoints=etcd-2:2379 get /demo/color --consistency=s --print-value-only
- etcdctl --endpoints=etcd-3:2379 get /demo/color --consistency=s --print-value-only
options:
- say: It is blue on every member.
  when: {shows: '(blue.*){3}'}
  because: The other two elected a new leader, whose log replaces the entry that the old one never committed.
- say: It is red on every member.
  when: {shows: '(red.*){3}'}
  because: The write never reached a majority, so it was never confirmed, and the new leader's log replaces it.
- say: It differs between the members.
  when: {shows: 'red.*blue|blue.*red'}
  because: A member applies only committed entries, and those are the same on every member.
conclusion: A write counts only once a quorum has stored it.
try: Pick a follower under ⋯ › Members › Isolate a member…. Press Write, and then End. Does it succeed?
