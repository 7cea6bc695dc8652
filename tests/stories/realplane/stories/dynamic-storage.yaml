about: Claims wait for a provisioner or a consumer, bind to the volume that fits, and protect it
steps:
- create:
  - {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: now.$NS}, provisioner: example.com/disks, allowVolumeExpansion: true}
  - {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: late.$NS}, provisioner: example.com/disks, volumeBindingMode: WaitForFirstConsumer, reclaimPolicy: Retain}
  - {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: wrong.$NS}, provisioner: "bad name!", volumeBindingMode: Never, reclaimPolicy: Recycle, parameters: {"": x}}
  - {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: none.$NS}}
- create:
  - {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: now}, spec: {storageClassName: now.$NS, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
  - {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: late}, spec: {storageClassName: late.$NS, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
  - {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: manual}, spec: {storageClassName: manual.$NS, accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}}}
  - {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: none}, spec: {storageClassName: "", accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
- sleep: 3
- see: persistentvolumeclaims events
- create:
  - {apiVersion: v1, kind: PersistentVolume, metadata: {name: big.$NS}, spec: {storageClassName: manual.$NS, capacity: {storage: 10Gi}, accessModes: [ReadWriteMany], hostPath: {path: /a}}}
  - {apiVersion: v1, kind: PersistentVolume, metadata: {name: small.$NS}, spec: {storageClassName: manual.$NS, capacity: {storage: 2Gi}, accessModes: [ReadWriteMany, ReadWriteOnce], hostPath: {path: /b}}}
  - {apiVersion: v1, kind: PersistentVolume, metadata: {name: tiny.$NS}, spec: {storageClassName: manual.$NS, capacity: {storage: 1Mi}, accessModes: [ReadWriteMany], hostPath: {path: /c}}}
  - {apiVersion: v1, kind: PersistentVolume, metadata: {name: made.$NS}, spec: {storageClassName: now.$NS, persistentVolumeReclaimPolicy: Delete, claimRef: {namespace: $NS, name: now}, capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], csi: {driver: example.com/disks, volumeHandle: x}}}
  - {apiVersion: v1, kind: PersistentVolume, metadata: {name: bad.$NS}, spec: {capacity: {}, accessModes: [], hostPath: {path: ../a}, nfs: {server: "", path: a}}}
- until: persistentvolumeclaims/manual status.phase=Bound
- until: persistentvolumeclaims/now status.phase=Bound
- see: persistentvolumeclaims events
- get: persistentvolumes/small.$NS
- get: persistentvolumes/made.$NS
- get: persistentvolumes/big.$NS
- create: {apiVersion: v1, kind: Pod, metadata: {name: user}, spec: {volumes: [{name: v, persistentVolumeClaim: {claimName: late}}], containers: [{name: c, image: nginx, volumeMounts: [{name: v, mountPath: /v}]}]}}
- sleep: 3
- see: pods persistentvolumeclaims events
- delete: pods/user
- patch: persistentvolumeclaims/now
  to: {spec: {resources: {requests: {storage: 2Gi}}}}
- patch: persistentvolumeclaims/manual
  to: {spec: {resources: {requests: {storage: 2Gi}}}}
- patch: persistentvolumeclaims/now
  to: {spec: {resources: {requests: {storage: 500Mi}}}}
- patch: persistentvolumeclaims/now
  to: {spec: {accessModes: [ReadWriteMany]}}
- create: {apiVersion: v1, kind: Pod, metadata: {name: holder}, spec: {nodeName: node-1, volumes: [{name: v, persistentVolumeClaim: {claimName: manual}}], containers: [{name: c, image: nginx, volumeMounts: [{name: v, mountPath: /v}]}]}}
- delete: persistentvolumeclaims/manual
- delete: persistentvolumes/small.$NS
- sleep: 2
- kubectl: get pvc
- see: persistentvolumeclaims
- delete: pods/holder
- sleep: 3
- see: persistentvolumeclaims
- get: persistentvolumes/small.$NS
- delete: persistentvolumeclaims/none
- create: {apiVersion: v1, kind: PersistentVolume, metadata: {name: kept.$NS}, spec: {storageClassName: kept.$NS, capacity: {storage: 2Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /b}}}
- create: {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: kept}, spec: {storageClassName: kept.$NS, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
- until: persistentvolumeclaims/kept status.phase=Bound
- delete: persistentvolumeclaims/kept
- until: persistentvolumes/kept.$NS status.phase=Released
- get: persistentvolumes/kept.$NS
accept:
  'status\.conditions: real "\(nothing\)", kubelab \[\{[^{]*"type": "Unused"\}\]$': a bound claim has this condition in 1.37 (pkg/controller/volume/pvcprotection)
  "spec.capacity: Unsupported value": kubelab does not tell an empty map from none
