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
- that: the pod that never starts is gone
  kubectl: get pods -o jsonpath='{.items[*].spec.containers[0].image}'
  lacks: (^| )nginx:1\.288( |$)
  report: pods {READY}
  hint: >-
    Deleting the pod or its ReplicaSet cannot help while the Deployment's template asks for it. Compare the images in `kubectl get replicasets -o
    wide`, and give the Deployment the working one with `kubectl set image`, or use `kubectl rollout undo` once. If you have paused the rollout,
    resume it.
- that: all pods of web are Ready and up to date
  after: skip 1m
  kubectl: &all-ready >-
    get deployment web -o go-template='{{$pods := or .status.replicas 0}}
    {{- and $pods (eq $pods (or .status.readyReplicas 0)) (eq $pods (or .status.updatedReplicas 0))}}'
  says: 'true'
  report: deployment web {.status.replicas} {.status.readyReplicas} {.status.updatedReplicas}
  hint: >-
    The Deployment's newest template has not produced working pods. Find the image of the Ready pods in `kubectl get replicasets -o wide`, and give it
    to the Deployment with `kubectl set image`. If you have paused the rollout, resume it.
- that: a deleted pod is still replaced by one that works
  after: |
    kubectl delete pods -l app=web
    skip 1m
  kubectl: *all-ready
  says: 'true'
  report: deployment web {.status.replicas} {.status.readyReplicas} {.status.updatedReplicas}
  hint: >-
    A replacement is made from the Deployment's template, so repairing one pod is not enough. Use `kubectl set image` on the Deployment.
- that: 3 pods were Ready the whole time
  always_ready: app=web
  pods: 3
  hint: >-
    At some moment, fewer than 3 pods were Ready, and no later command changes that. Type `again` to start over. This time, correct only the
    Deployment's image, and do not delete or scale anything.
hints:
- A controller recreates the pod because a desired state asks for it. Which object is that, and what is wrong with it?
- Type `kubectl get replicasets -o wide`, and compare the two. Each is a copy of a template. Where does that come from?
solution: kubectl rollout undo deployment web
alternatives:
- kubectl set image deployment web nginx=nginx:1.28
cheats:
- kubectl delete pods --field-selector=status.phase=Pending
- |
  kubectl delete deployment web
  kubectl create deployment web --image=nginx:1.27 --replicas=3
