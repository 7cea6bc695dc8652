kind: Question
title: What if the etcd leader dies?
ask: etcd has three members, and you stop the leader. Can you still write a few seconds later?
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
options:
- say: Yes, through a new leader.
  when: {etcdctl: put /demo/color blue, says: OK}
  because: A follower that hears no heartbeat for 1 to 2 seconds asks for votes, and two of three are a majority.
- say: No, only reads still work.
  when: {etcdctl: put /demo/color blue, fails: true}
  because: Any member can become the leader. Writes pause only until the election is over.
- say: No, the data is lost with the leader.
  when: {etcdctl: get /demo/color --print-value-only, lacks: red}
  because: A write is confirmed only when a majority has stored it, so a surviving member has every one.
try: Stop a second member under ⋯ › Members, and press Write and End.
