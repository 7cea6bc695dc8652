kind: Task
title: Get rid of a pod that keeps coming back
minutes: 5
text: |
  One pod of `web` never starts. A colleague has deleted it three times, and each time another one took its place.
  Get rid of it for good, while 3 pods stay Ready the whole time.
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    settle
    kubectl set image deployment web nginx=nginx:1.288
    skip 20s
checks:
- that: web has exactly 3 pods, and all of them are Ready
  kubectl: get deployment web -o jsonpath={.status.readyReplicas}/{.status.replicas}/{.status.updatedReplicas}
  says: 3/3/3
- that: a deleted pod is still replaced by one that works
  after: |
    kubectl delete pods -l app=web
    skip 30s
  kubectl: get pods -l app=web -o jsonpath={.items[*].status.phase}
  says: Running Running Running
- that: 3 pods were Ready the whole time
  always_ready: app=web
  pods: 3
hints:
- A controller recreates the pod because a desired state asks for it. Which object is that, and what is wrong with it?
- Click a pod, and press Select its Deployment. Under Roll out, choose Undo the rollout.
solution: kubectl rollout undo deployment web
alternatives:
- kubectl set image deployment web nginx=nginx:1.28
cheats:
- kubectl delete pods --field-selector=status.phase=Pending
- |
  kubectl delete deployment web
  kubectl create deployment web --image=nginx:1.27 --replicas=3
