apiVersion: apps/v1
kind: Deployment
metadata:
  name: search
spec:
  selector:
    matchLabels: {app: search}
  template:
    metadata:
      labels: {app: search}
    spec:
      containers:
      - name: main
        image: kubelab/http:1
        env:
        - {name: MEMORY, value: 90Mi}
        resources:
          limits:
            memory: 64Mi
