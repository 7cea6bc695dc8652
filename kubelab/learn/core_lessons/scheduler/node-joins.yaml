kind: Question
title: What if a new node joins?
ask: web has 4 pods on 2 nodes, and you add an empty third node. Do pods move to it?
start:
  nodes: 2
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=4
    settle
then: |
  add_node
  skip 1m
options:
- say: The scheduler moves pods to the new node.
  when: {kubectl: get pods --field-selector=spec.nodeName=node-3 -o name, matches: web}
  because: The scheduler looks only at pods that have no node. It never reconsiders a decision.
- say: The pods stay. Only new pods go there.
  when: {kubectl: get pods --field-selector=spec.nodeName=node-3 -o name, count: 0}
  because: A pod is scheduled once, and Kubernetes does not rebalance. The new node gets only new or Pending pods.
try: Type `kubectl scale deployment web --replicas=6`. Where do the new pods go?
