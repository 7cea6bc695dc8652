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
options:
- say: One pod moves back to node-1.
  when: {kubectl: "get pods --sort-by=.spec.nodeName -o jsonpath={..nodeName}", says: node-1 node-2 node-3}
  because: A pod never moves to another node.
- say: The old pod restarts, so there are 4.
  when: {kubectl: get pods -o name, count: 4}
  because: That pod was deleted, so its kubelet only cleans it up.
- say: They stay put, and node-1 gets none.
  when: {kubectl: "get pods -o jsonpath={..nodeName}", lacks: node-1}
  because: You asked for 3 pods and have 3, so no controller has a reason to act.
try: Type `kubectl scale deployment web --replicas=4`, and press End.
