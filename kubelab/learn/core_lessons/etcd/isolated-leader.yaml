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
options:
- say: The write is only delayed, so blue wins.
  when: {etcdctl: get /demo/color --print-value-only, says: blue}
  because: The other two elected a new leader, whose log replaces the entry that the old one never committed.
- say: The write is discarded, so red stays.
  when: {etcdctl: get /demo/color --print-value-only, says: red}
  because: The write never reached a majority, so it was never confirmed, and the new leader's log replaces it.
- say: The members disagree about the color.
  when: {etcdctl: "--endpoints=$follower1:2379,$follower2:2379 get /demo/color --consistency=s", matches: blue}
  because: A member applies only committed entries, and those are the same on every member.
try: Isolate a follower under ⋯ › Members, and press Write and End. Does it succeed?
