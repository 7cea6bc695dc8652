# A pod fails its readiness probe while it has the file /tmp/unready.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: web}
spec:
  replicas: 3
  serviceName: web
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: app
        image: nginx:1.27
        readinessProbe:
          exec: {command: [sh, -c, "if [ -e /tmp/unready ]; then echo overloaded; exit 1; fi"]}
          periodSeconds: 2
