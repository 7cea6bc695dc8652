kind: Task
title: Change the default StorageClass
domain: cka/storage
notebooks: [app-storage]
minutes: 6
vary: {class: [fast, ssd, gold]}
text: |
  Create a StorageClass named `$class` that uses the same provisioner as `standard` and allows
  volume expansion. Make it the only default StorageClass, so that it is used for
  PersistentVolumeClaims that do not specify a class.

  The StorageClass `standard` must remain available.
start: {nodes: 1}
checks:
- that: a claim without a storageClassName gets the class $class
  after: |
    kubectl apply -f - <<EOF
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: {name: probe}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
    EOF
  kubectl: get pvc probe -o jsonpath={.spec.storageClassName}
  says: $class
- that: no more than one StorageClass is marked as the default
  kubectl: get storageclass -o jsonpath='{.items[*].metadata.annotations.storageclass\.kubernetes\.io/is-default-class}'
  lacks: \btrue\b.*\btrue\b
- that: a volume of class $class can be provisioned and expanded
  after: |
    kubectl apply -f - <<EOF
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: {name: probe}
    spec: {storageClassName: $class, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
    ---
    apiVersion: v1
    kind: Pod
    metadata: {name: probe}
    spec:
      containers: [{name: main, image: "nginx:1.27", volumeMounts: [{name: data, mountPath: /data}]}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: probe}}]
    EOF
    kubectl wait pod/probe --for=condition=Ready --timeout=1m
    kubectl patch pvc probe -p '{"spec": {"resources": {"requests": {"storage": "2Gi"}}}}'
    skip 2m
  kubectl: get pvc probe -o jsonpath={.status.capacity.storage}
  says: 2Gi
- that: StorageClass standard still exists, with the same provisioner
  same: storageclass/standard {.provisioner}
hints:
- >-
  Run `kubectl get storageclass standard -o yaml` to see the provisioner and how the default class
  is marked.
- The default is set with an annotation. Remember to update the old default as well.
solution: |
  kubectl get storageclass standard -o yaml
  kubectl apply -f - <<EOF
  apiVersion: storage.k8s.io/v1
  kind: StorageClass
  metadata:
    name: $class
    annotations: {storageclass.kubernetes.io/is-default-class: "true"}
  provisioner: $(kubectl get storageclass standard -o jsonpath={.provisioner})
  allowVolumeExpansion: true
  volumeBindingMode: WaitForFirstConsumer
  EOF
  kubectl annotate storageclass standard storageclass.kubernetes.io/is-default-class=false --overwrite
alternatives:
- |
  kubectl apply -f - <<EOF
  apiVersion: storage.k8s.io/v1
  kind: StorageClass
  metadata:
    name: $class
    annotations: {storageclass.kubernetes.io/is-default-class: "true"}
  provisioner: $(kubectl get storageclass standard -o jsonpath={.provisioner})
  allowVolumeExpansion: true
  volumeBindingMode: Immediate
  EOF
  kubectl annotate storageclass standard storageclass.kubernetes.io/is-default-class-
cheats:
- |
  kubectl apply -f - <<EOF
  apiVersion: storage.k8s.io/v1
  kind: StorageClass
  metadata:
    name: $class
    annotations: {storageclass.kubernetes.io/is-default-class: "true"}
  provisioner: $(kubectl get storageclass standard -o jsonpath={.provisioner})
  allowVolumeExpansion: true
  EOF
- |
  kubectl apply -f - <<EOF
  apiVersion: storage.k8s.io/v1
  kind: StorageClass
  metadata:
    name: $class
    annotations: {storageclass.kubernetes.io/is-default-class: "true"}
  provisioner: $(kubectl get storageclass standard -o jsonpath={.provisioner})
  EOF
  kubectl delete storageclass standard
