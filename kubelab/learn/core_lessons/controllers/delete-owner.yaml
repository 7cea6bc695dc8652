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
evidence:
- kubectl get pods --show-labels
options:
- say: All 3 pods are left.
  when: {shows: my-pod, count: 4}
  because: You deleted only one object, but the garbage collector deletes every object whose owner is gone.
- say: Only my-pod is left.
  when: {shows: my-pod, count: 2}
  because: The garbage collector follows owners, from the Deployment to its ReplicaSet to its pods. my-pod has no owner.
- say: No pod is left.
  when: {shows: No resources}
  because: The garbage collector goes by owners, not by labels, and my-pod has no owner.
conclusion: Deleting an object also deletes everything that it owns.
try: Type `kubectl delete pod my-pod`, and press End. Does any controller miss it?
