about: What the API server fills in for workloads, and which fields it always writes
steps:
- create:
  - apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: bare}
    spec: {replicas: 0, selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}}, spec: {containers: [{name: c, image: nginx}]}}}
  - apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: typed}
    spec: {replicas: 0, updateStrategy: {type: RollingUpdate}, podManagementPolicy: Parallel, selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}}, spec: {containers: [{name: c, image: nginx}]}}}
  - apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: rolling}
    spec: {replicas: 0, updateStrategy: {type: RollingUpdate, rollingUpdate: {}}, persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}, selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}}, spec: {containers: [{name: c, image: nginx}]}}}
  - apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: ondelete}
    spec: {replicas: 0, updateStrategy: {type: OnDelete}, selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}}, spec: {containers: [{name: c, image: nginx}]}}, volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]}
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: recreate}
    spec: {replicas: 0, strategy: {type: Recreate}, selector: {matchLabels: {app: x}}, template: {metadata: {labels: {app: x}}, spec: {containers: [{name: c, image: nginx}]}}}
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: halfway}
    spec: {replicas: 0, strategy: {rollingUpdate: {maxSurge: 0}}, selector: {matchLabels: {app: x}}, template: {metadata: {labels: {app: x}}, spec: {containers: [{name: c, image: "nginx:latest"}]}}}
  - apiVersion: apps/v1
    kind: DaemonSet
    metadata: {name: typed}
    spec: {updateStrategy: {type: RollingUpdate}, selector: {matchLabels: {app: y}}, template: {metadata: {labels: {app: y}}, spec: {nodeSelector: {no: where}, containers: [{name: c, image: nginx}]}}}
  - apiVersion: apps/v1
    kind: DaemonSet
    metadata: {name: surge}
    spec: {updateStrategy: {rollingUpdate: {maxSurge: 1}}, selector: {matchLabels: {app: y}}, template: {metadata: {labels: {app: y}}, spec: {nodeSelector: {no: where}, containers: [{name: c, image: nginx}]}}}
  - apiVersion: batch/v1
    kind: Job
    metadata: {name: once, labels: {app: once}}
    spec: {suspend: true, template: {metadata: {labels: {app: once}}, spec: {restartPolicy: Never, containers: [{name: c, image: busybox}]}}}
  - apiVersion: batch/v1
    kind: Job
    metadata: {name: plain}
    spec: {suspend: true, template: {spec: {restartPolicy: Never, containers: [{name: c, image: busybox}]}}}
  - apiVersion: batch/v1
    kind: Job
    metadata: {name: labelled, labels: {app: other}}
    spec: {suspend: true, template: {metadata: {labels: {app: once}}, spec: {restartPolicy: Never, containers: [{name: c, image: busybox}]}}}
  - apiVersion: batch/v1
    kind: CronJob
    metadata: {name: nightly}
    spec: {schedule: "0 3 * * *", suspend: true, jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: busybox}]}}}}}
  - apiVersion: v1
    kind: ReplicationController
    metadata: {name: old}
    spec: {replicas: 0, template: {metadata: {labels: {app: z}}, spec: {containers: [{name: c, image: nginx}]}}}
- see: statefulsets deployments daemonsets jobs cronjobs replicationcontrollers
- kubectl: rollout status statefulset/typed
- kubectl: get statefulset,deployment,daemonset,job,cronjob,rc
