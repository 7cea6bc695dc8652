about: Scaling down during a stuck rollout takes the pods that never started, not the healthy ones
steps:
- create: &web
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      replicas: 10
      selector: {matchLabels: {app: web}}
      strategy: {rollingUpdate: {maxSurge: 3, maxUnavailable: 2}}
      template:
        metadata: {labels: {app: web}}
        spec: {containers: [{name: web, image: "nginx:1.27"}]}
- kubectl: rollout status deployment/web
- kubectl: set image deployment/web web=nosuch:1
- see: deployments replicasets
- kubectl: scale deployment web --replicas=5
- see: deployments replicasets
- kubectl: scale deployment web --replicas=8
- see: deployments replicasets
- kubectl: rollout pause deployment/web
- kubectl: rollout undo deployment/web
- kubectl: rollout restart deployment/web
- kubectl: set image deployment/web web=nginx:1.28
- kubectl: rollout resume deployment/web
- see: deployments replicasets
- kubectl: rollout history deployment/web
- create:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: once}
    spec:
      paused: true
      replicas: 1
      selector: {matchLabels: {app: once}}
      template:
        metadata: {labels: {app: once}}
        spec: {containers: [{name: web, image: "nginx:1.27"}]}
- kubectl: rollout resume deployment/once