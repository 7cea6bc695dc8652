apiVersion: v1
kind: Pod
metadata:
  name: web-3
  labels: {app: web}
spec:
  containers:
  - name: app
    image: nginx:1.27
    resources:
      requests: {cpu: 1, memory: 1Gi}
