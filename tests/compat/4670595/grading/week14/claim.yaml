kind: Task
title: Claim a volume
text: Create a StorageClass, and a claim of that class named `data` that is Bound.
start:
  nodes: 1
checks:
- that: the claim is Bound
  wait: pvc/data jsonpath={.status.phase}=Bound
solution: |
  kubectl apply -f - <<EOF
  apiVersion: storage.k8s.io/v1
  kind: StorageClass
  metadata: {name: fast}
  provisioner: kubelab.dev/directory
  ---
  apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: data}
  spec: {storageClassName: fast, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
  EOF
