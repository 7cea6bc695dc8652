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
        env: [{name: START_DELAY, value: "8"}]
        lifecycle: {preStop: {sleep: {seconds: 2}}}
        readinessProbe: {httpGet: {path: /ready, port: 8080}, periodSeconds: 2}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: $app}
spec:
  minAvailable: 2
  selector: {matchLabels: {app: $app}}
---
apiVersion: v1
kind: Service
metadata: {name: $app}
spec:
  selector: {app: $app}
  ports: [{port: 80, targetPort: 8080}]
