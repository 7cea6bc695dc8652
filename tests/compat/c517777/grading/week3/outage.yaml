kind: Task
title: Outlast a node
text: Switch `node-2` off until its pods have been replaced on other nodes, and then switch it on.
allow: [stop_node]
start:
  do: |
    kubectl create deployment web --image=nginx --replicas=3
    settle
checks:
- that: node-2 is ready
  wait: node/node-2 condition=Ready
- that: three pods run on other nodes
  kubectl: get pods -l app=web -o jsonpath={.items[*].spec.nodeName}
  matches: ^node-[13] node-[13] node-[13]$
solution: |
  stop_node node-2
  skip 7m
  start_node node-2
  skip 1m
