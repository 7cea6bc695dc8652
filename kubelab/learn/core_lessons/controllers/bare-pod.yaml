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
evidence:
- kubectl get pods
options:
- say: The same pod starts again.
  when: {shows: 'my-pod\s'}
  because: A kubelet restarts the containers of pods that exist. It never creates a pod that you deleted.
- say: A new pod replaces it.
  when: {shows: 'my-pod-'}
  because: A controller replaces only the pods that it owns, and this pod has no owner.
- say: No pod takes its place.
  when: {shows: No resources}
  because: The pod has no owner, so no controller misses it. That is why apps run as Deployments.
conclusion: Only a pod that a controller owns is replaced.
try: Type `kubectl create deployment web --image=nginx`, press End, and type `kubectl delete pods -l app=web`.
