# The container fails its liveness probe while it has the file /tmp/stuck.
apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  containers:
  - name: app
    image: nginx:1.27
    livenessProbe:
      exec: {command: [sh, -c, "if [ -e /tmp/stuck ]; then echo deadlocked; exit 1; fi"]}
      periodSeconds: 5
