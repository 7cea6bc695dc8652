apiVersion: apps/v1
kind: Deployment
metadata:
  name: tool
  namespace: news
spec:
  replicas: 1
  selector:
    matchLabels: {app: tool}
  template:
    metadata:
      labels: {app: tool}
    spec:
      containers:
      - name: main
        image: nginx:1.27
        securityContext: {privileged: true}
