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
evidence:
- 1
- kubectl get deployment web
- kubectl describe replicaset -l app=web | tail -1
options:
- say: Scaling is refused, and 3 pods exist.
  when: {result: 1, fails: exceeded quota}
  because: Your command changes only a Deployment. The quota counts pods, which a controller creates later.
- say: Scaling is accepted, and 6 pods exist.
  when: {shows: 'web +\d/6 +6'}
  because: A quota is checked on admission, so a pod that exceeds it is never stored.
- say: Scaling is accepted, and 4 pods exist.
  when: {shows: 'web +\d/6 +4'}
  because: The API server refuses the ReplicaSet controller's requests, not yours, so the error is in the ReplicaSet's events.
conclusion: Controllers pass through the same stages as you do.
try: Type `kubectl describe replicaset` to find the error.
