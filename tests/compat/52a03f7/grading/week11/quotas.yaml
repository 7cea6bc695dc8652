kind: Task
title: Remove every quota
text: Delete the ResourceQuotas of all namespaces.
start:
  nodes: 1
  do: |
    kubectl create namespace shop
    kubectl create quota small --hard=pods=1
    kubectl create quota small --hard=pods=1 -n shop
    settle
checks:
- that: no quota is left
  kubectl: get quota -A -o name
  count: 0
solution: |
  kubectl delete quota -A
