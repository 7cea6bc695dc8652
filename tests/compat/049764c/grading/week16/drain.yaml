kind: Task
title: Drain a node, and label a canary
text: Drain `node-1`, scale `web` to three pods, and give one the label `track=canary`.
start:
  nodes: 2
  do: |
    kubectl create deployment web --image=nginx --replicas=2
    skip 30s
checks:
- that: node-1 is cordoned
  wait: node/node-1 jsonpath={.spec.unschedulable}=true
- that: one pod is a canary
  kubectl: get pods -l track=canary -o jsonpath={.items[*].metadata.labels.app}
  says: web
solution: |
  kubectl drain node-1 --ignore-daemonsets
  skip 30s
  kubectl scale deployment web --replicas=3
  skip 30s
  kubectl label $(kubectl get pods -o name | tail -n 1) track=canary
