kind: Question
title: What if I only change an object?
ask: You change web's replicas from 2 to 3, and do nothing else. How soon does its new pod have a node?
start:
  nodes: 2
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=2
    settle
then: |
  kubectl scale deployment web --replicas=3
  skip 1s
options:
- say: In less than a second.
  when: {kubectl: "get pods -o jsonpath={..nodeName}", matches: "node-. node-. node-."}
  because: Each component has a watch open, so the API server sends it the change at once.
- say: After some seconds, at the next poll.
  when: {kubectl: "get pods -o jsonpath={..nodeName}", lacks: "node-. node-. node-."}
  because: The components don't poll. Each one has a watch open, and hears of a change at once.
- say: Only after you notify the scheduler.
  when: {after: skip 1m, kubectl: "get pods -o jsonpath={..nodeName}", lacks: "node-. node-. node-."}
  because: The scheduler takes no orders. It watches for pods that have no node.
try: Press ‹ to go back through the steps, and compare their times on the clock.
