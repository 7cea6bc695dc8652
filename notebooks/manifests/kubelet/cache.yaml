# The container leaks memory as soon as it has the file /tmp/grow.
apiVersion: v1
kind: Pod
metadata: {name: cache}
spec:
  containers:
  - name: app
    image: busybox:1.37
    command: [sh, -c, "until [ -e /tmp/grow ]; do sleep 1; done; tail /dev/zero"]
    resources:
      limits: {memory: 64Mi}
