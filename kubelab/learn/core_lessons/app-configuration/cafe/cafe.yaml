apiVersion: apps/v1
kind: Deployment
metadata:
  name: cafe
spec:
  replicas: 1
  selector:
    matchLabels: {app: cafe}
  template:
    metadata:
      labels: {app: cafe}
    spec:
      containers:
      - name: nginx
        image: nginx:1.27
        env:
        - name: DB_PASSWORD
          value: maple
