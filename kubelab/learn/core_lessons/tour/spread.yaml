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
  kubectl: get nodes -o jsonpath='{.items[*].metadata.name} {.items[*].status.conditions[?(@.type=="Ready")].status}'
  says: node-1 node-2 node-3 True True True
  report: nodes {STATUS}
  hint: >-
    Find the node that is NotReady with `kubectl get nodes`, and switch it on with `start_node NAME`. Uncordoning it or replacing pods cannot help
    while it has no power.
- that: each node runs one pod of web
  kubectl: >-
    get pods -l app=web --sort-by=.spec.nodeName
    -o go-template='{{range .items}}{{if and .spec.nodeName (not .metadata.deletionTimestamp)}} {{.spec.nodeName}}{{end}}{{end}}'
  says: node-1 node-2 node-3
  report: pods -l app=web {STATUS} {NODE}
  hint: >-
    A pod never moves, so the scheduler needs a new one to place. Find a node with two pods in `kubectl get pods -o wide`, and delete one of them. If
    you have cordoned a node or scaled `web`, first uncordon it or return to 3 replicas.
- that: web still has 3 replicas, and they are Ready
  kubectl: get deployment web -o jsonpath={.status.readyReplicas}/{.spec.replicas}
  says: 3/3
  report: deployment web {READY}
  hint: >-
    Return to 3 replicas with `kubectl scale`. If `web` has 3 already, the events in `kubectl describe pod NAME` say why one is not Ready.
hints:
- Type `kubectl get nodes` and `kubectl get pods -o wide`. Could the empty node run a pod now?
- A pod never moves. When does the scheduler get to choose a node again?
- The order matters, because the scheduler considers only Ready nodes. Then one new pod is enough. Which pod can you delete, while the others keep serving?
solution: |
  start_node node-2
  skip 30s
  # Sorted by node, the middle one of the three pods is always on the node that has two.
  kubectl delete pod $(kubectl get pods -l app=web --sort-by=.spec.nodeName -o jsonpath='{.items[1].metadata.name}')
alternatives:
- |
  start_node node-2
  skip 30s
  kubectl delete pods -l app=web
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
