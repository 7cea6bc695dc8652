apiVersion: v1
kind: Namespace
metadata:
  name: $namespace
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: $backend
  namespace: $namespace
spec:
  replicas: 3
  selector:
    matchLabels:
      app: $backend
  template:
    metadata:
      labels:
        app: $backend
    spec:
      containers:
      - name: whoami
        image: traefik/whoami:v1.10
        env:
        - name: WHOAMI_PORT_NUMBER
          value: "$backend_port"
        lifecycle:
          preStop:
            sleep:
              seconds: 5
        readinessProbe:
          httpGet:
            path: /
            port: $backend_port
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: DoNotSchedule
        nodeTaintsPolicy: Honor
        labelSelector:
          matchLabels:
            app: $backend
---
apiVersion: v1
kind: Service
metadata:
  name: $backend
  namespace: $namespace
spec:
  selector:
    app: $backend
  ports:
  - port: 80
    targetPort: $backend_port
