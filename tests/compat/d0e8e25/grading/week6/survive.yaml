kind: Task
title: Survive a node
manifests: app
vary: {name: [shop, blog, wiki]}
text: Make the Deployment `$name` in `app/web.yaml` keep a Ready pod whichever node stops.
files: [app/web.yaml]
start: {nodes: 2}
checks:
- that: $name has 2 Ready pods
  after: await_probes app=web
  kubectl: get deployment $name -o jsonpath={.status.readyReplicas}
  says: 2
  report:
  - deployment $name
  - deployment $name {READY}
- that: one pod stays Ready whichever node stops
  each: node-1 node-2
  after: |
    stop_node $each
    skip 1m
  kubectl: get deployment $name -o jsonpath={.status.readyReplicas}
  says: 1
solution_files:
  web.yaml: solutions/web.yaml
