kind: Question
title: What if I scale a Deployment's ReplicaSet?
ask: The Deployment web wants 3 pods, and you scale its ReplicaSet to 1. How many pods are there in the end?
view: controllers
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    settle
then: |
  kubectl scale replicaset -l app=web --replicas=1
  skip 40s
evidence:
- kubectl get replicasets
- kubectl describe deployment web | tail -1
options:
- say: 1, because the latest change wins.
  when: {shows: 'web-\w+ +1 +1', lacks: 'web-\w+ +3 +3'}
  because: Your write succeeds, but another loop is watching the ReplicaSet, and its goal has not changed.
- say: 4, because a ReplicaSet is added.
  when: {shows: '(\nweb-\w+ .*){2}'}
  because: A Deployment gets another ReplicaSet only when its pod template changes.
- say: 3, because your change is undone.
  when: {shows: 'web-\w+ +3 +3 .*from 1 to 3'}
  because: The Deployment controller sees a ReplicaSet that differs from the Deployment, and scales it back.
conclusion: One controller's output is the next controller's desired state.
try: Type `kubectl scale deployment web --replicas=1`, and press End. Does that change last?
