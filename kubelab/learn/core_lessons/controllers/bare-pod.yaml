kind: Question
title: What if I delete a standalone pod?
ask: You created the pod my-pod directly, without a Deployment, and now you delete it. Does it come back?
start:
  do: |
    kubectl run my-pod --image=nginx:1.27
    settle
then: |
  kubectl delete pod my-pod --wait=false
  skip 40s
options:
- say: The kubelet starts the pod again.
  when: {kubectl: get pods -o name, matches: "pod/my-pod$"}
  because: A kubelet restarts the containers of pods that exist. It never creates a pod that you deleted.
- say: A controller creates a replacement.
  when: {kubectl: get pods -o name, matches: my-pod-}
  because: A controller replaces only the pods that it owns, and this pod has no owner.
- say: The pod is gone for good.
  when: {kubectl: get pods -o name, count: 0}
  because: The pod has no owner, so no controller misses it. That is why apps run as Deployments.
try: Type `kubectl create deployment web --image=nginx`, and delete its pod.
