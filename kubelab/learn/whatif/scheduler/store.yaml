apiVersion: apps/v1
kind: Deployment
metadata: {name: store}
spec:
  replicas: 3
  selector:
    matchLabels: {app: store}
  template:
    metadata:
      labels: {app: store}
    spec:
      topologySpreadConstraints:
      - topologyKey: topology.kubernetes.io/zone
        maxSkew: 1
        whenUnsatisfiable: DoNotSchedule
        labelSelector:
          matchLabels: {app: store}
      containers:
      - name: app
        image: nginx:1.27
        resources:
          requests: {cpu: 1, memory: 1Gi}
