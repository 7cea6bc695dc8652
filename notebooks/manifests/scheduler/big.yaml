apiVersion: v1
kind: Pod
metadata: {name: big-pod}
spec:
  containers:
  - name: app
    image: nginx:1.27
    resources:
      requests: {cpu: 3, memory: 1Gi}
