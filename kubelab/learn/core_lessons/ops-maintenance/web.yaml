apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 3
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: app
        image: kubelab/http:1
        env:
        - {name: START_DELAY, value: "10"}  # The program needs 10 seconds to start.
        readinessProbe:
          httpGet: {path: /ready, port: 8080}
          periodSeconds: 2
