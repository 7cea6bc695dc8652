kind: Task
title: Lose a node under load
text: Send requests to `web`, cut the power of node-2, replace one of its pods, and label the new one `track=canary`.
allow: [load]
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=6
    kubectl expose deployment web --port=80
    settle
checks:
- that: a pod is the canary
  kubectl: get pods -l track=canary -o name
  matches: web
- that: requests succeed again
  failed_requests: 1%
  last: 10s
solution: |
  load http://web/ 30
  stop_node node-2
  skip 60s
  kubectl delete pod --wait=false $(kubectl get pods --field-selector spec.nodeName=node-2 -o jsonpath='{.items[0].metadata.name}')
  kubectl label pods -l app=web track=canary
