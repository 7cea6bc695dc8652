kind: Question
title: What if a watcher is late?
ask: /demo/color was red and then green. You watch it from revision 1, and write blue. What does your watch receive?
view: etcd
subject: {prefix: /demo/}
start:
  nodes: 1
  with: {dns: false}
  do: |
    etcdctl put /demo/color red
    etcdctl put /demo/color green
then: |
  etcdctl watch /demo/color --rev=1 &
  etcdctl put /demo/color blue
options:
- say: It gets red, green and blue.
  when: {result: 1, matches: red.*green}
  because: etcd first replays the changes since the revision that you name, and then sends new ones as they happen.
- say: It gets green and blue.
  when: {result: 1, matches: green, lacks: red}
  because: A watch delivers changes, not the current value, and it skips none of them.
- say: It gets only blue.
  when: {result: 1, lacks: green}
  because: That is true of a watch that names no revision. This one asked to start in the past.
try: Choose ⋯ › Pause watch, write with Put…, and resume under ⋯ › Watch.
