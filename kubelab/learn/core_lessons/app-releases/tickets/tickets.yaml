apiVersion: apps/v1
kind: Deployment
metadata:
  name: tickets
spec:
  replicas: 1
  strategy:
    type: Recreate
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
