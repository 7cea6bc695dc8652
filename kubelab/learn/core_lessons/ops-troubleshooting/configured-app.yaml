apiVersion: v1
kind: ConfigMap
metadata: {name: $app}
data: {PORT: "8080"}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: $app}
spec:
  replicas: 2
  selector: {matchLabels: {app: $app}}
  template:
    metadata: {labels: {app: $app}}
    spec:
      containers:
      - name: main
        image: kubelab/http:1
        envFrom: [{configMapRef: {name: $app}}]
---
apiVersion: v1
kind: Service
metadata: {name: $app}
spec:
  selector: {app: $app}
  ports: [{port: 80, targetPort: 8080}]
