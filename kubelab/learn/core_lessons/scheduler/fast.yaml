apiVersion: v1
kind: Pod
metadata: {name: fast-pod}
spec:
  affinity:
    nodeAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 100
        preference:
          matchExpressions:
          - {key: disk, operator: In, values: [ssd]}
  containers:
  - name: app
    image: nginx:1.27
    resources:
      requests: {cpu: 2, memory: 1Gi}
