about: A Deployment that makes no progress says so; replica counts without a Deployment
steps:
- create:
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec: {replicas: 2, progressDeadlineSeconds: 6, minReadySeconds: 2, revisionHistoryLimit: 1, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {containers: [{name: c, image: nginx}]}}}
  - {apiVersion: v1, kind: Pod, metadata: {name: stray, labels: {app: rc}}, spec: {containers: [{name: c, image: nginx}]}}
  - {apiVersion: v1, kind: ReplicationController, metadata: {name: rc}, spec: {replicas: 2, selector: {app: rc}, template: {metadata: {labels: {app: rc}}, spec: {containers: [{name: c, image: nginx}]}}}}
- kubectl: rollout status deployment/web
- see: deployments replicasets replicationcontrollers pods
- kubectl: set image deployment/web c=nosuch:1
- sleep: 12
- see: deployments replicasets
- kubectl: rollout status deployment/web
- kubectl: set image deployment/web c=nginx:1
- kubectl: rollout status deployment/web
- kubectl: set image deployment/web c=nginx:2
- kubectl: rollout status deployment/web
- see: deployments replicasets
- patch: deployments/web
  to: {spec: {strategy: {type: Recreate, rollingUpdate: null}}}
- kubectl: set image deployment/web c=nginx:3
- see: deployments replicasets events
- patch: pods/stray
  to: {metadata: {labels: {app: free}}}
- see: replicationcontrollers
- kubectl: scale rc rc --replicas=0
- see: replicationcontrollers pods events
- get: deployments/web/scale
- put: deployments/web/scale
  body: {apiVersion: autoscaling/v1, kind: Scale, metadata: {name: web, namespace: $NS}, spec: {replicas: -1}}
- get: replicationcontrollers/rc/scale
- patch: deployments/web
  to: {spec: {progressDeadlineSeconds: 1, minReadySeconds: 2, revisionHistoryLimit: -1}}
