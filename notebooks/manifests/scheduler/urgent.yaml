apiVersion: v1
kind: Pod
metadata: {name: urgent-pod}
spec:
  priorityClassName: urgent
  containers:
  - name: app
    image: nginx:1.27
    resources:
      requests: {cpu: 2, memory: 1Gi}
