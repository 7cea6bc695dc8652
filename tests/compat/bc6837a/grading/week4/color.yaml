kind: Task
title: Store a color
vary: {color: [red, green, blue]}
text: Store `$color` under the key `/demo/color`.
allow: [etcdctl]
start:
  nodes: 1
  with: {etcd: 3, dns: false}
checks:
- that: the color outlives the leader
  after: |
    stop $leader
    skip 5s
  etcdctl: get /demo/color --print-value-only
  says: $color
solution: etcdctl put /demo/color $color
cheats:
- etcdctl put /demo/colour $color
