# Sends a request every second and logs each failure.
apiVersion: v1
kind: Pod
metadata: {name: customer}
spec:
  nodeSelector: {kubernetes.io/hostname: node-3}
  containers:
  - name: main
    image: busybox:1.37
    command:
    - sh
    - -c
    - |
      while true; do
        wget -q -O /dev/null -T 2 http://$app/ || echo a request has failed
        sleep 1
      done
