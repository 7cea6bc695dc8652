apiVersion: v1
kind: Pod
metadata:
  name: peek
  namespace: news
spec:
  restartPolicy: Never
  containers:
  - name: main
    image: busybox:1.36
    command: [printenv, PASSWORD]
    envFrom:
    - secretRef: {name: db}
