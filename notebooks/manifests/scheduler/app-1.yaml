apiVersion: v1
kind: Pod
metadata: {name: app-1}
spec:
  containers:
  - name: app
    image: nginx:1.27
    resources:
      requests: {cpu: 500m, memory: 1Gi}
