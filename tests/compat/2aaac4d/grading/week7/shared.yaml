kind: Task
title: Share a disk
text: Run a pod with a ReadWriteMany claim named `shared`.
start: {nodes: 2}
checks:
- that: the claim is bound
  kubectl: get pvc shared -o jsonpath={.status.phase},{.status.accessModes[0]}
  says: Bound,ReadWriteMany
solution: |
  kubectl apply -f - <<EOF
  apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: shared}
  spec: {accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}}
  ---
  apiVersion: v1
  kind: Pod
  metadata: {name: web}
  spec:
    containers: [{name: web, image: nginx, volumeMounts: [{name: data, mountPath: /data}]}]
    volumes: [{name: data, persistentVolumeClaim: {claimName: shared}}]
  EOF
