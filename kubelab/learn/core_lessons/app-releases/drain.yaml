kind: Question
title: What if I drain the node of an app's only pod?
ask: web has a readiness probe and a single pod, and you drain that pod's node. What happens to the pod?
start:
  nodes: 2
  do: |
    kubectl cordon node-2
    kubectl apply -f web.yaml
    kubectl rollout status deployment web
    kubectl uncordon node-2
    skip 1m
    load http://web/ 5
    skip 3s
then: |
  kubectl drain node-1 --ignore-daemonsets
  skip 3s
evidence:
- kubectl get pods -o wide
options:
- say: It stops before its replacement is Ready.
  when: {shows: '0/1[^\n]*node-2', lacks: node-1}
  because: The ReplicaSet controller creates a replacement only after the eviction, and that pod needs 15 seconds to start.
- say: It serves until its replacement is Ready.
  when: {shows: '1/1 +Running[^\n]*node-1'}
  because: A rollout works in that order, but a drain evicts the pod first. Only then is a replacement created.
- say: It moves to node-2 and keeps running.
  when: {shows: '1/1 +Running +0 +(\d+m|[6-9]\ds)[^\n]*node-2'}
  because: A pod never changes its node. It is deleted, and a different pod starts from the beginning.
conclusion: By default, a drain evicts pods without waiting for their replacements.
try: Type `kubectl uncordon node-1`, and press End. Does the pod move back?
