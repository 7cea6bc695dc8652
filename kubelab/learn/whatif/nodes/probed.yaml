# The container fails its liveness probe while it has the file /tmp/stuck.
apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  containers:
  - name: app
    image: nginx:1.27
    livenessProbe:
      exec: {command: [test, "!", -e, /tmp/stuck]}
      periodSeconds: 5
