apiVersion: v1
kind: Pod
metadata: {name: cache}
spec:
  containers:
  - name: app
    image: kubelab/http:1
    env: [{name: MEMORY, value: 90Mi}]
    resources:
      limits: {memory: 64Mi}
