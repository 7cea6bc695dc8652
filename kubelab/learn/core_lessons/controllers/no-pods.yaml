kind: Question
title: What if a ReplicaSet loses all its pods?
ask: The Deployment web has 3 pods, and you delete all of them. What happens next?
view: controllers
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    settle
then: |
  kubectl delete pods -l app=web
  skip 40s
evidence:
- kubectl get pods
options:
- say: The app stays down.
  when: {shows: No resources}
  because: You deleted the pods, but the Deployment still asks for 3.
- say: The same 3 pods are restarted.
  when: {shows: '(Running +1 .*){3}'}
  because: A container can be restarted, but a deleted pod is gone for good.
- say: 3 new pods take their place.
  when: {shows: '(Running +0 .*){3}'}
  because: The ReplicaSet controller wants 3 pods, and replaces any that are missing. It doesn't care why.
conclusion: A controller closes the gap between what it wants and what it has.
try: Type `kubectl scale deployment web --replicas=5`, and step. Which gap opens first?
