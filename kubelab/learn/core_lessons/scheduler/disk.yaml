# A disk in node-1, and the claim by which a pod uses it.
apiVersion: v1
kind: PersistentVolume
metadata: {name: db-disk}
spec:
  capacity: {storage: 10Gi}
  accessModes: [ReadWriteOnce]
  local: {path: /mnt/db-disk}
  nodeAffinity:
    required:
      nodeSelectorTerms:
      - matchExpressions:
        - {key: kubernetes.io/hostname, operator: In, values: [node-1]}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: db-data}
spec:
  storageClassName: ""
  volumeName: db-disk
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 10Gi}
