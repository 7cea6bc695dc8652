kind: Task
title: Autoscale, and label a canary
text: Autoscale `web` to three pods, and give one of the new pods the label `track=canary`.
start:
  nodes: 2
  do: |
    kubectl create deployment web --image=kubelab/http:1
    kubectl set resources deployment web --requests=cpu=100m
    kubectl set env deployment web CPU=160m
    skip 1m
checks:
- that: web has three ready pods
  wait: deployment/web jsonpath={.status.readyReplicas}=3
- that: one pod is a canary
  kubectl: get pods -l track=canary -o jsonpath={.items[*].metadata.labels.app}
  says: web
solution: |
  kubectl autoscale deployment web --min=1 --max=3 --cpu=50%
  skip 2m
  kubectl label $(kubectl get pods -o name | tail -n 1) track=canary
