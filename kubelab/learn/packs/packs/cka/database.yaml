apiVersion: v1
kind: Service
metadata: {name: $db}
spec:
  clusterIP: None
  selector: {app: $db}
  ports: [{port: 6379}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: $db}
spec:
  serviceName: $db
  selector: {matchLabels: {app: $db}}
  template:
    metadata: {labels: {app: $db}}
    spec:
      containers:
      - {name: main, image: "redis:7.4", ports: [{containerPort: 6379}]}
