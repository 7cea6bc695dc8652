kind: Task
title: Migrate, and then serve
text: Run the Job `migrate`. Then scale `web` to 3 pods, and give one the label `track=canary`.
start:
  nodes: 1
  do: |
    kubectl create deployment web --image=nginx:1.27-alpine
    settle
checks:
- that: web has 3 Ready pods
  kubectl: get deployment web -o jsonpath={.status.readyReplicas}
  says: 3
- that: a pod is the canary
  kubectl: get pods -l track=canary -o name
  matches: web
solution: |
  kubectl label pods -l app=web track=canary
  kubectl scale deployment web --replicas=3
