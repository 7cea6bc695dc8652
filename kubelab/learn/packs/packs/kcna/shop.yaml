# Each pod is ready for as long as the file /tmp/ready exists.
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop}
spec:
  replicas: 3
  selector: {matchLabels: {app: shop}}
  template:
    metadata: {labels: {app: shop}}
    spec:
      containers:
      - name: main
        image: nginx:1.27
        command: [sh, -c, "touch /tmp/ready; sleep infinity"]
        readinessProbe: {exec: {command: [cat, /tmp/ready]}, periodSeconds: 5}
---
apiVersion: v1
kind: Service
metadata: {name: shop}
spec:
  selector: {app: shop}
  ports: [{port: 80}]
