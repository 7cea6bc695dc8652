about: A StatefulSet starts, updates and stops its pods one after the other
steps:
- create:
  - apiVersion: v1
    kind: Service
    metadata: {name: db}
    spec: {clusterIP: None, selector: {app: db}, ports: [{port: 5432}]}
  - apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: db}
    spec:
      serviceName: db
      replicas: 3
      selector: {matchLabels: {app: db}}
      template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: "nginx:1.27"}]}}
- see: statefulsets pods events endpointslices controllerrevisions
- kubectl: set image statefulset/db db=nginx:1.28
- see: statefulsets controllerrevisions events
- kubectl: rollout status statefulset/db
- kubectl: rollout history statefulset/db
- kubectl: scale statefulset db --replicas=1
- see: statefulsets events
- kubectl: get statefulsets,pods
- patch: statefulsets/db
  to: {spec: {serviceName: other}}
