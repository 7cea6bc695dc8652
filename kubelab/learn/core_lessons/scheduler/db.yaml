apiVersion: v1
kind: Pod
metadata: {name: db-pod}
spec:
  volumes:
  - name: data
    persistentVolumeClaim: {claimName: db-data}
  containers:
  - name: app
    image: nginx:1.27
    volumeMounts: [{name: data, mountPath: /data}]
    resources:
      requests: {cpu: 2, memory: 1Gi}
