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
evidence:
- etcdctl watch /demo/color --rev=1 | grep -E 'red|green|blue'
options:
- say: It gets red, green and blue.
  when: {shows: 'red.*green.*blue'}
  because: etcd first replays the changes since the revision that you name, and then sends new ones as they happen.
- say: It gets green and blue, but not red.
  when: {shows: 'green.*blue', lacks: red}
  because: A watch delivers changes, not the current value, and it skips none of them.
- say: It gets only blue.
  when: {shows: blue, lacks: green}
  because: That is true of a watch that names no revision. This one asked to start in the past.
conclusion: A watch delivers every change since the revision that it names, in order.
try: Choose ⋯ › Pause watch. Write a value with Put…. Resume under ⋯ › Watch.
