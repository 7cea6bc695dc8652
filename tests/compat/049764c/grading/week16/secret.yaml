kind: Task
title: Create a missing Secret, and label a canary
text: Create the Secret that `web` needs, scale it to two pods, and give one the label `track=canary`.
start:
  nodes: 2
  do: |
    kubectl create deployment web --image=nginx
    kubectl patch deployment web -p '{"spec": {"template": {"spec": {"containers": [{"name": "nginx", "envFrom": [{"secretRef": {"name": "login"}}]}]}}}}'
    skip 30s
checks:
- that: web has two updated pods
  wait: deployment/web jsonpath={.status.updatedReplicas}=2
- that: one pod is a canary
  kubectl: get pods -l track=canary -o jsonpath={.items[*].metadata.labels.app}
  says: web
solution: |
  kubectl create secret generic login --from-literal=USER=ada
  settle
  kubectl scale deployment web --replicas=2
  skip 1m
  kubectl label $(kubectl get pods -o name | tail -n 1) track=canary
