apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: carts
spec:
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
      volumes:
      - name: store
        emptyDir: {}
