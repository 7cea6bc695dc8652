kind: Task
title: Add a viewer
text: Give ann the role `view`. Then scale `web` to 3 pods, and give one the label `track=canary`.
start:
  nodes: 1
  do: |
    kubectl create deployment web --image=nginx:1.27-alpine
    settle
checks:
- that: ann can list pods
  kubectl: auth can-i list pods --as=ann
  says: "yes"
- that: a pod is the canary
  kubectl: get pods -l track=canary -o name
  matches: web
solution: |
  kubectl create rolebinding ann --clusterrole=view --user=ann
  kubectl label pods -l app=web track=canary
  kubectl scale deployment web --replicas=3
