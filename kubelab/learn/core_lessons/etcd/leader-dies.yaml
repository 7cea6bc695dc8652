kind: Question
title: What if the etcd leader dies?
ask: etcd has three members, and you stop the leader. What works a few seconds later?
view: raft
start:
  nodes: 1
  with: {etcd: 3}
  do: |
    etcdctl put /demo/color red
    skip 2s
then: |
  stop $leader
  skip 5s
evidence:
- etcdctl --endpoints=$leader:2379 endpoint health
- etcdctl get /demo/color --print-value-only
options:
- say: Both reads and writes work.
  when: {shows: 'successfully committed.*\nred'}
  because: A follower that hears no heartbeat for 1 to 2 seconds asks for votes, and two of three are a majority.
- say: Reads work, but writes fail.
  when: {shows: '\nred', lacks: successfully committed}
  because: Any member can become the leader. Writes pause only until the election is over.
- say: Both reads and writes fail.
  when: {shows: unhealthy, lacks: '\nred'}
  because: A write is confirmed only when a majority has stored it, so a surviving member has every one.
conclusion: Three members survive the loss of any one, even the leader.
try: Stop a second member under ⋯ › Members. Press Write, and then End.
