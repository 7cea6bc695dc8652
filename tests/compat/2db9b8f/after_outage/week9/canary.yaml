kind: Task
title: Add a canary after an outage
text: Start etcd, give `web` a second pod, and label that pod `track=canary`.
start:
  nodes: 1
  do: |
    kubectl create configmap settings --from-literal=COLOR=blue
    kubectl create deployment web --image=nginx:1.27-alpine
    kubectl run job --image=busybox --overrides='{"spec": {"containers": [{"name": "job", "image": "busybox", "command": ["sleep", "100"], "envFrom": [{"configMapRef": {"name": "settings"}}]}]}}'
    skip 30s
    stop etcd-1
    skip 3m
checks:
- that: web has 2 Ready pods
  kubectl: get deployment web -o jsonpath={.status.readyReplicas}
  says: 2
- that: one of them is a canary
  kubectl: get pods -l track=canary -o jsonpath={.items[*].metadata.labels.app}
  says: web
