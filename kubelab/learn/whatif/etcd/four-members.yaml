kind: Question
title: What if etcd has four members?
ask: etcd has four members instead of three, and two stop. Can you still write?
view: raft
start:
  nodes: 1
  with: {etcd: 3}
  do: |
    etcdctl member add etcd-4 --peer-urls=http://etcd-4:2380
    start etcd-4
    skip 3s
then: |
  stop $follower2
  stop $follower3
  ! etcdctl --endpoints=$leader:2379 put /demo/color blue
options:
- say: Yes, half of the members are enough.
  when: {result: 3, says: OK}
  because: Two halves could then commit different writes. A quorum is more than half, which is 3 of 4.
- say: No. Four survive only one failure.
  when: {result: 3, fails: true}
  because: The quorum is 3 of 4, so four members are no safer than three. It takes five to survive two failures.
try: Start both members, add a fifth, and stop two again.
