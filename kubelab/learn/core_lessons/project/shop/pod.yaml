apiVersion: v1
kind: Pod
metadata:
  name: ___
  labels:
    app: ___
spec:
  containers:
  - name: nginx
    image: ___
    ports:
    - containerPort: ___
    volumeMounts:
    - name: config
      mountPath: /etc/nginx/conf.d
  volumes:
  - name: config
    configMap:
      name: $app
