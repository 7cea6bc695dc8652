about: A StatefulSet updates from its partition on, keeps or deletes claims, and numbers from a start
steps:
- create:
    apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: db}
    spec:
      serviceName: db
      replicas: 4
      podManagementPolicy: Parallel
      updateStrategy: {rollingUpdate: {partition: 2}}
      selector: {matchLabels: {app: db}}
      template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: "nginx:1.27"}]}}
- see: statefulsets pods controllerrevisions
- kubectl: set image statefulset/db db=nginx:1.28
- see: statefulsets pods controllerrevisions
- kubectl: rollout status statefulset/db
- patch: statefulsets/db
  to: {spec: {updateStrategy: {rollingUpdate: {partition: 0}}}}
- see: statefulsets pods
- kubectl: rollout undo statefulset/db
- see: statefulsets controllerrevisions
- patch: statefulsets/db
  to: {spec: {ordinals: {start: 2}, replicas: 2}}
- see: statefulsets pods events
- kubectl: set image statefulset/db db=nosuch:1
- see: statefulsets pods
- kubectl: set image statefulset/db db=nginx:1.29
- see: statefulsets pods
- create:
    apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: disks}
    spec:
      serviceName: disks
      replicas: 2
      persistentVolumeClaimRetentionPolicy: {whenScaled: Delete, whenDeleted: Retain}
      selector: {matchLabels: {app: disks}}
      template: {metadata: {labels: {app: disks}}, spec: {containers: [{name: db, image: "nginx:1.27", volumeMounts: [{name: data, mountPath: /d}]}]}}
      volumeClaimTemplates: [{metadata: {name: data, labels: {x: y}}, spec: {storageClassName: none.$NS, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
- see: statefulsets pods persistentvolumeclaims events
- patch: statefulsets/disks
  to: {spec: {podManagementPolicy: Parallel}}
- kubectl: scale statefulset disks --replicas=0
- see: statefulsets persistentvolumeclaims
- kubectl: describe statefulset db
