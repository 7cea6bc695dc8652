apiVersion: v1
kind: Pod
metadata:
  name: app
spec:
  containers:
  - name: web
    image: nginx:1.27
    volumeMounts:
    - {name: password, mountPath: /etc/db}
  - name: cache
    image: redis:7
  volumes:
  - name: password
    secret: {secretName: db}
