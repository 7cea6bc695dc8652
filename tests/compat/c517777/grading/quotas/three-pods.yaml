kind: Task
title: Make room for a third pod
text: |
  The namespace is limited to 3 pods, and the Deployment `old` is no longer needed.
  Get 3 pods of `web` running without changing the quota.
start:
  do: |
    kubectl create deployment web --image=nginx --replicas=2
    kubectl create deployment old --image=nginx
    kubectl create quota budget --hard=pods=3
    settle
checks:
- that: three pods of web are ready
  wait: deployment/web jsonpath={.status.readyReplicas}=3
  # The ReplicaSet controller waits longer after each pod that is rejected.
  within: 20m
- that: the quota is unchanged
  same: resourcequota/budget
hints:
- Click a Deployment on the map to see its controls.
- Scale `old` to 0, and then scale `web` to 3.
# `kubelab lesson test` makes sure that the solution passes and that each cheat fails.
solution: |
  kubectl scale deployment old --replicas=0
  kubectl scale deployment web --replicas=3
cheats:
- kubectl scale deployment web --replicas=3
- |
  kubectl delete quota budget
  kubectl scale deployment web --replicas=3
