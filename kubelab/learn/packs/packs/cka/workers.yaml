# Three identical workers, one of which logs a database error.
apiVersion: v1
kind: ConfigMap
metadata: {name: worker}
data:
  work.sh: |
    echo "waiting for orders"
    sleep 20
    if [ "$(hostname)" = "$bad" ]; then
      echo "ERROR cannot reach database at db:5432, will retry"
    fi
    while true; do
      echo "queue checked"
      sleep 15
    done
---
apiVersion: v1
kind: Pod
metadata: {name: worker-1, labels: {app: worker}}
spec:
  containers: [{name: main, image: "busybox:1.37", command: [sh, /work/work.sh], volumeMounts: [{name: work, mountPath: /work}]}]
  volumes: [{name: work, configMap: {name: worker}}]
---
apiVersion: v1
kind: Pod
metadata: {name: worker-2, labels: {app: worker}}
spec:
  containers: [{name: main, image: "busybox:1.37", command: [sh, /work/work.sh], volumeMounts: [{name: work, mountPath: /work}]}]
  volumes: [{name: work, configMap: {name: worker}}]
---
apiVersion: v1
kind: Pod
metadata: {name: worker-3, labels: {app: worker}}
spec:
  containers: [{name: main, image: "busybox:1.37", command: [sh, /work/work.sh], volumeMounts: [{name: work, mountPath: /work}]}]
  volumes: [{name: work, configMap: {name: worker}}]
