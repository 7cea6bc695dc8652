kind: Task
title: The command succeeded, but nothing happened
text: |
  You scaled `web` to 4 replicas, and kubectl reported success, but it still has 2 pods. Get it to 4.
  Do not change or delete any of the cluster's policies. No other app is still needed.
start:
  nodes: 2
  do: |
    kubectl create deployment demo --image=httpd:2.4 --replicas=2
    kubectl create deployment web --image=nginx:1.27 --replicas=2
    kubectl create quota budget --hard=pods=4
    settle
    kubectl scale deployment web --replicas=4
    skip 3s
checks:
- that: web has 4 Ready pods
  wait: deployment/web jsonpath={.status.readyReplicas}=4
  # The ReplicaSet controller's retries slow down to one in 1,000 seconds.
  within: 1100
  hint: >-
    The events in `kubectl describe replicaset -l app=web --show-events` say what refuses the new pods. It counts the pods of every app, and a deleted pod comes
    back. Keep `web` at 4 replicas, and remove the other app in `kubectl get deployments`, or scale it to 0.
- that: web still asks for 4 replicas
  kubectl: get deployment web -o jsonpath={.spec.replicas}
  says: 4
  report: deployment web {.spec.replicas}
  hint: >-
    Scale `web` back to exactly 4 replicas.
- that: no policy was changed
  same: resourcequota/budget
  hint: >-
    The quota must stay as it was. Type `again` to start over, and make room by removing the Deployment that is no longer needed.
# This catches a quota that was raised for a moment, and then put back.
- that: the pods are within the policies' limits
  kubectl: get quota budget -o jsonpath={.status.used.pods}
  matches: ^[0-4]$
  report: quota budget {.status.used.pods} {.status.hard.pods}
  hint: >-
    The namespace has more pods than its quota allows. Remove the other app in `kubectl get deployments`, and any pod that you started yourself.
hints:
- Your request was accepted. Whose request comes next? Type `kubectl describe replicaset -l app=web --show-events`, and read its events.
- Admission counts all pods in the namespace. Type `kubectl get pods` to see what else is using the quota.
- A pod that you delete comes back for as long as some object asks for it. `kubectl get deployments` shows which ones do.
solution: kubectl delete deployment demo
alternatives:
- kubectl scale deployment demo --replicas=0
cheats:
- kubectl delete quota budget
- |
  kubectl patch quota budget -p '{"spec": {"hard": {"pods": "6"}}}'
- kubectl scale deployment demo --replicas=1
