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
evidence:
- kubectl get pods -o wide
options:
- say: Within about a second.
  when: {shows: '(node-\d.*){3}'}
  because: Each component has a watch open, so the API server sends it the change at once.
- say: After a poll, in 10 seconds or so.
  when: {shows: Pending}
  because: The components don't poll. Each one has a watch open, and hears of a change at once.
- say: After you notify the controllers.
  when: {shows: web, count: 3}
  because: The controllers and the scheduler take no orders. They watch the objects for changes.
conclusion: Changes arrive at once, because every component keeps a watch open.
try: Click the new pod, and choose “Details and YAML”. Who gave it its tolerations, its node and its IP address?
