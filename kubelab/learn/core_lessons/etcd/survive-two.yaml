kind: Task
title: Make etcd survive two failures
minutes: 5
text: |
  Your team gave etcd a fourth member, and believes that it can now survive any two further failures.
  Make that true, with as few members as possible.
allow: [etcdctl]
start:
  nodes: 1
  with: {etcd: 3, dns: false}
  do: |
    etcdctl member add etcd-4 --peer-urls=http://etcd-4:2380
    start etcd-4
    skip 3s
    stop etcd-2
    skip 5s
checks:
- that: a write succeeds after the leader and another member have stopped
  after: |
    stop $follower1
    stop $leader
    skip 10s
  etcdctl: put /demo/color blue
  says: OK
  hint: >-
    A majority must survive two failures, so four voting members are too few. Run `start NAME` for each unhealthy member in `etcdctl endpoint health
    --cluster`, and type `skip 10s`. Then use `etcdctl member add NAME --peer-urls=http://NAME:2380`, and start that member too. A learner votes only
    after `etcdctl member promote ID`.
# These two make the result above hold for any two members.
- that: no member that has been started is down
  etcdctl: endpoint health --cluster
  hint: >-
    Every member must be running. Find the unhealthy one with `etcdctl endpoint health --cluster`. Run `start NAME`
    if you need it, or else `etcdctl member remove ID`.
- that: every member has been started, and has a vote
  etcdctl: member list
  lacks: 'unstarted|, true'
  hint: >-
    In `etcdctl member list`, the last column is `true` for a learner, which has no vote. Give it one with `etcdctl member promote ID`. An `unstarted`
    member needs `start NAME`.
- that: etcd has no more members than it needs
  etcdctl: member list
  lacks: (?s)(started.*){6}
  hint: >-
    Five members survive two failures, and six survive no more than that. Find the IDs in `etcdctl member list`, and use `etcdctl member remove ID`
    until five are left.
hints:
- In the workbench, look at Members on the etcd tab. How many are running, and how many would a quorum need after two more have stopped?
- A stopped member still counts toward the size of the quorum. etcd adds a member only if those that are running would be a quorum of the larger cluster, so start each new member before you add another.
solution: |
  start etcd-2
  skip 5s
  etcdctl member add etcd-5 --peer-urls=http://etcd-5:2380
  start etcd-5
cheats:
- start etcd-2
- |
  start etcd-2
  skip 5s
  etcdctl member add etcd-5 --peer-urls=http://etcd-5:2380
- |
  start etcd-2
  skip 5s
  etcdctl member add etcd-5 --peer-urls=http://etcd-5:2380
  start etcd-5
  skip 6s
  etcdctl member add etcd-6 --peer-urls=http://etcd-6:2380
  start etcd-6
