apiVersion: apps/v1
kind: Deployment
metadata:
  name: $app
spec:
  replicas: 2
  selector:
    matchLabels:
      app: $app
  template:
    metadata:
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
