kind: Task
title: Add a second app
text: Create the Deployment `api`, and leave `web` as it is.
start:
  nodes: 1
  do: kubectl create deployment web --image=nginx
checks:
- that: api is available
  wait: deployment/api condition=Available
- that: web is unchanged
  same: deployment/web -n default
solution: kubectl create deployment api --image=nginx
