apiVersion: apps/v1
kind: Deployment
metadata: {name: blue}
spec:
  replicas: 2
  selector: {matchLabels: {app: $app, version: blue}}
  template:
    metadata: {labels: {app: $app, version: blue}}
    spec:
      containers:
      - {name: main, image: "kubelab/http:1", ports: [{containerPort: 8080}]}
---
apiVersion: v1
kind: Service
metadata: {name: $app}
spec:
  selector: {app: $app, version: blue}
  ports: [{port: 80, targetPort: 8080}]
