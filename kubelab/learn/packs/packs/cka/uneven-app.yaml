# The requests are large enough that the scheduler prefers the biggest node.
apiVersion: apps/v1
kind: Deployment
metadata: {name: $app}
spec:
  replicas: 3
  selector: {matchLabels: {app: $app}}
  template:
    metadata: {labels: {app: $app}}
    spec:
      containers:
      - name: main
        image: nginx:1.27
        resources: {requests: {cpu: 600m, memory: 1Gi}}
