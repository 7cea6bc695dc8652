apiVersion: v1
kind: Pod
metadata:
  name: $app
  labels:
    app: $app
spec:
  containers:
  - name: nginx
    image: nginx:1.27
    ports:
    - containerPort: $port
    volumeMounts:
    - name: config
      mountPath: /etc/nginx/conf.d
  volumes:
  - name: config
    configMap:
      name: $app
