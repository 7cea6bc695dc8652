apiVersion: apps/v1
kind: Deployment
metadata:
  name: dashboard
  namespace: sales
spec:
  replicas: 1
  selector:
    matchLabels: {app: dashboard}
  template:
    metadata:
      labels: {app: dashboard}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: main
        image: bitnami/kubectl:latest
        command: [sleep, infinity]
