apiVersion: v1
kind: Pod
metadata: {name: cache}
spec:
  containers:
  - name: app
    image: polinux/stress
    command: [sleep, infinity]
    resources:
      limits: {memory: 64Mi}
