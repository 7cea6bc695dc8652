kind: Question
title: A quota of two pods
ask: The namespace is limited to 2 pods. You create a Deployment with 3 replicas. What happens?
start:
  do: |
    kubectl create quota budget --hard=pods=2
    settle
# The notebook's %%experiment cell has the same commands, without the waits.
then: |
  kubectl create deployment web --image=nginx --replicas=3
  skip 30s
# The correct option is the one whose check passes afterward. Put the most tempting mistake first.
options:
- say: The API server rejects the Deployment.
  when: {kubectl: get deployment web, fails: not found}
  because: This quota counts pods, not Deployments.
- say: The third pod stays Pending.
  when: {kubectl: get pods -l app=web, matches: Pending}
  because: A Pending pod would count too, so the third pod is never stored.
- say: Only two pods are created.
  when: {kubectl: get pods -l app=web -o name, count: 2}
  because: The API server rejects every pod that would exceed the quota.
try: Type `kubectl describe replicaset`. What does the last event say?
