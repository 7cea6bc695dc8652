kind: Question
title: What if I delete a key?
ask: /demo/color was red and then green, and now you delete it. Can you still read it at an earlier revision?
view: etcd
subject: {prefix: /demo/}
start:
  nodes: 1
  with: {dns: false}
  do: |
    etcdctl put /demo/color red
    etcdctl put /demo/size small
    etcdctl put /demo/color green
then: etcdctl del /demo/color
options:
- say: No, its history is erased too.
  when: {etcdctl: watch /demo/color --rev=1, lacks: green}
  because: A deletion is one more write, with a revision of its own. It does not change the past.
- say: Yes, both red and green.
  when: {etcdctl: watch /demo/color --rev=1, matches: red.*green}
  because: A deletion is one more write. The older versions stay until the history is compacted.
- say: Only its last value, green.
  when: {etcdctl: watch /demo/color --rev=1, matches: green, lacks: red}
  because: etcd keeps every version since the last compaction, not only the last one.
try: Drag the Read at slider to the left, until the color is red.
