apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  selector: {app: web}
  ports:
  - {port: 80, targetPort: 8080}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 1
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
        - {name: START_DELAY, value: "15"}  # The program needs 15 seconds to start.
        readinessProbe:
          httpGet: {path: /ready, port: 8080}
          periodSeconds: 2
        lifecycle:
          preStop:
            sleep: {seconds: 5}
