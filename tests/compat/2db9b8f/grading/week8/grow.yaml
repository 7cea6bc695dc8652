kind: Task
title: Grow an app
view: terminal
text: Give `web` three pods.
start:
  nodes: 1
  do: |
    kubectl create deployment web --image=nginx:1.27-alpine
    settle
checks:
- that: web has 3 Ready pods
  kubectl: get deployment web -o jsonpath={.status.readyReplicas}
  says: 3
  hint: The Deployment's `replicas` must be 3.
hints:
- Which object decides how many pods there are?
solution: kubectl scale deployment web --replicas=3
