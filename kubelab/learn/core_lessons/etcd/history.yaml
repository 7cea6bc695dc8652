kind: Question
title: What if I delete a key?
ask: /demo/color was red and then green, and now you delete it. Which values can you still read at earlier revisions?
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
evidence:
- etcdctl get /demo/color --rev=42 --print-value-only
- etcdctl get /demo/color --rev=44 --print-value-only
options:
- say: Neither red nor green.
  when: {shows: '^', lacks: 'red|green'}
  because: A deletion is one more write, with a revision of its own. It does not change the past.
- say: Both red and green.
  when: {shows: 'red.*green'}
  because: A deletion is one more write. The older versions stay until the history is compacted.
- say: Green, but not red.
  when: {shows: green, lacks: red}
  because: etcd keeps every version since the last compaction, not only the last one.
conclusion: A write adds a new version of a key, and the old versions stay readable.
try: Drag the Read at slider to the left, until the color is red.
