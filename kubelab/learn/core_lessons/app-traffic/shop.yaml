apiVersion: v1
kind: ConfigMap
metadata: {name: shop}
data:
  default.conf: |
    server {
      listen 80;
      location / {
        return 200 "Hello from shop\n";
      }
      location = /stock {
        proxy_pass http://api;
      }
    }
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop}
spec:
  selector:
    matchLabels: {app: shop}
  template:
    metadata:
      labels: {app: shop}
    spec:
      containers:
      - name: shop
        image: nginx:1.27
        ports:
        - containerPort: 80
        volumeMounts: [{name: config, mountPath: /etc/nginx/conf.d}]
      volumes: [{name: config, configMap: {name: shop}}]
---
apiVersion: v1
kind: Service
metadata: {name: shop}
spec:
  selector: {app: shop}
  ports: [{port: 80}]
