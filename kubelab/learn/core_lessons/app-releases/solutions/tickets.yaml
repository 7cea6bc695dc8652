apiVersion: apps/v1
kind: Deployment
metadata:
  name: tickets
spec:
  replicas: 2
  strategy:
    type: RollingUpdate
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
        - {name: PORT, value: "3000"}
        - {name: START_DELAY, value: "10"}
        readinessProbe:
          httpGet: {path: /ready, port: 3000}
          periodSeconds: 2
        lifecycle:
          preStop:
            sleep: {seconds: 5}
