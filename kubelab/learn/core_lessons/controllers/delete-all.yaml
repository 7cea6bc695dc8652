kind: Question
title: What if I delete all pods of an app?
ask: The Deployment web has 3 pods, and you delete all of them. What happens next?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    settle
then: |
  kubectl delete pods -l app=web --wait=false
  skip 40s
options:
- say: web is gone until you deploy again.
  when: {kubectl: get pods -o name, count: 0}
  because: You deleted the pods, but not the record that there should be 3 of them.
- say: 3 new pods appear.
  when: {kubectl: get events --field-selector=reason=SuccessfulCreate -o name, count: 6}
  because: The ReplicaSet controller wants 3 pods and counts too few, so it creates more. It does not care why.
- say: The kubelets restart the same pods.
  when: {kubectl: "get pods -o jsonpath={..restartCount}", matches: "1"}
  because: A kubelet restarts containers, but a deleted pod is gone for good.
try: Type `kubectl scale deployment web --replicas=0`. Do the pods come back now?
