kind: Task
title: Label a pod
domain: basics
vary: {tier: [gold, silver, bronze]}
text: Make sure that exactly one pod has the label `tier=$tier`.
start:
  nodes: 1
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=2
    settle
checks:
- that: one pod has the label
  kubectl: get pods -l tier=$tier -o name
  count: 1
solution: kubectl label pod $(kubectl get pods -o jsonpath={.items[0].metadata.name}) tier=$tier
cheats:
- kubectl label pods --all tier=$tier
