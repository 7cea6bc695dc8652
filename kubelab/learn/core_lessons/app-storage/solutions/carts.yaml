apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: carts
spec:
  serviceName: redis
  replicas: 2
  selector:
    matchLabels: {app: carts}
  template:
    metadata:
      labels: {app: carts}
    spec:
      containers:
      - name: redis
        image: redis:7.4
        volumeMounts:
        - {name: store, mountPath: /data}
  volumeClaimTemplates:
  - metadata: {name: store}
    spec:
      accessModes: [ReadWriteOnce]
      resources:
        requests: {storage: 2Gi}
