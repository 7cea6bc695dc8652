kind: Question
title: What if I overwrite a key?
ask: The key was red, then green, and now you write blue. Can you still read the older values?
view: etcd
subject: {prefix: /demo/}
start:
  nodes: 1
  do: |
    etcdctl put /demo/color red
    etcdctl put /demo/color green
then: etcdctl put /demo/color blue
options:
- say: No, a put replaces the value.
  when: {etcdctl: watch /demo/color --rev=1, lacks: green}
  because: A put adds a new revision. The old ones stay until the history is compacted.
- say: Yes, by asking for an older revision.
  when: {etcdctl: watch /demo/color --rev=1, matches: red.*green.*blue}
  because: etcd keeps every revision until a compaction, which is how a watcher catches up on what it has missed.
try: Read the key at an earlier revision. Then compact the history, and read it again.
