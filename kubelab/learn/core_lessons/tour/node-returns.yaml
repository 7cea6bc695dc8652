kind: Question
title: What if a dead node comes back?
ask: node-1 was off for so long that its pod was replaced. You switch it on. Where do web's pods run now?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    settle
    stop_node node-1
    skip 7m
then: |
  start_node node-1
  skip 1m
evidence:
- kubectl get pods -o wide
options:
- say: 3 pods run, with one on node-1.
  when: {shows: node-1, count: 4}
  because: A pod never moves to another node.
- say: 4 pods run, with one on node-1.
  when: {shows: node-1, count: 5}
  because: That pod was deleted, so its kubelet only cleans it up.
- say: 3 pods run, with none on node-1.
  when: {shows: '(Running.*){3}', lacks: node-1}
  because: You asked for 3 pods and have 3, so no controller has a reason to act.
conclusion: A pod never moves, so the repaired node stays empty.
try: Type `kubectl scale deployment web --replicas=4`, and press End.
