apiVersion: v1
kind: Pod
metadata: {name: shop}
spec:
  containers:
  - name: app
    image: nginx:1.277
    volumeMounts: [{name: password, mountPath: /etc/shop}]
  volumes: [{name: password, secret: {secretName: login}}]
