apiVersion: apps/v1
kind: Deployment
metadata:
  name: tickets
spec:
  replicas: 2
  selector:
    matchLabels: {app: tickets}
  template:
    metadata:
      labels: {app: tickets}
    spec:
      containers:
      - name: app
        image: kubelab/http:1
        env:
        - {name: START_DELAY, value: "10"}
        readinessProbe:
          httpGet: {path: /ready, port: 8080}
          periodSeconds: 2
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: tickets
spec:
  minAvailable: 2
  selector:
    matchLabels: {app: tickets}
