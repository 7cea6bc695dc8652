kind: Question
title: What if I delete a Deployment?
ask: You delete the Deployment web. Its 2 pods and your own pod, my-pod, all have the label app=web. Which are left?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=2
    kubectl run my-pod --image=nginx:1.27 --labels=app=web
    settle
then: |
  kubectl delete deployment web
  skip 40s
options:
- say: All 3 pods are left.
  when: {kubectl: get pods -o name, count: 3}
  because: You deleted only one object, but the garbage collector deletes every object whose owner is gone.
- say: Only my-pod is left.
  when: {kubectl: get pods -o name, says: pod/my-pod}
  because: The garbage collector follows owners, from the Deployment to its ReplicaSet to its pods. my-pod has no owner.
- say: No pod is left.
  when: {kubectl: get pods -o name, count: 0}
  because: The garbage collector goes by owners, not by labels, and my-pod has no owner.
try: Type `kubectl delete pod my-pod`. Does any controller miss it?
