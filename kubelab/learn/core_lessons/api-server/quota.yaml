kind: Question
title: What if a quota is used up?
ask: A quota allows 4 pods, and you scale web from 3 to 6. What happens?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    kubectl create quota budget --hard=pods=4
    settle
then: |
  kubectl scale deployment web --replicas=6
  skip 20s
options:
- say: The scale command is refused.
  when: {result: 1, fails: exceeded quota}
  because: Your command changes only a Deployment. The quota counts pods, which a controller creates later.
- say: 6 pods exist, and 2 stay Pending.
  when: {kubectl: get pods -o name, count: 6}
  because: A quota is checked on admission, so a pod that exceeds it is never stored.
- say: Scaling is accepted, but only 4 pods exist.
  when: {kubectl: get pods -o name, count: 4}
  because: The API server refuses the ReplicaSet controller's requests, not yours, so the error is in the ReplicaSet's events.
try: Type `kubectl describe replicaset` to find the error.
