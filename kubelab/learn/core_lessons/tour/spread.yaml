kind: Task
title: Put the idle node back to work
text: |
  After a power cut, one node has no pod of `web`. Get one pod of `web` running on each of the three nodes.
  The Deployment must still have 3 replicas when you are done.
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    settle
    stop_node node-2
    skip 7m
checks:
- that: all three nodes are Ready
  kubectl: get nodes
  lacks: NotReady
- that: each node runs one pod of web
  kubectl: get pods -l app=web --sort-by=.spec.nodeName -o jsonpath={..nodeName}
  says: node-1 node-2 node-3
- that: web still has 3 replicas, and they are Ready
  kubectl: get deployment web -o jsonpath={.spec.replicas}/{.status.readyReplicas}
  says: 3/3
hints:
- Press the switch of the node that is off, and then press End.
- A pod never moves. When does the scheduler get to choose a node again?
- Once all nodes are Ready, click a pod on the node that has two, choose Delete, and press End.
solution: |
  start_node node-2
  skip 30s
  kubectl delete pods -l app=web
alternatives:
- |
  start_node node-2
  skip 30s
  kubectl scale deployment web --replicas=4
  skip 10s
  kubectl scale deployment web --replicas=3
cheats:
- start_node node-2
- kubectl delete pods -l app=web --wait=false
- |
  start_node node-2
  skip 30s
  kubectl scale deployment web --replicas=4
