about: A LimitRange fills in requests and limits, and refuses what is outside its bounds
steps:
- create:
    apiVersion: v1
    kind: LimitRange
    metadata: {name: bounds}
    spec:
      limits:
      - {type: Container, default: {cpu: 500m, memory: 256Mi}, defaultRequest: {cpu: 100m}, max: {cpu: "2"}, min: {memory: 16Mi}, maxLimitRequestRatio: {cpu: "10"}}
      - {type: Pod, max: {cpu: "3"}}
      - {type: PersistentVolumeClaim, min: {storage: 1Gi}, max: {storage: 5Gi}}
- sleep: 1
- create:
  - {apiVersion: v1, kind: Pod, metadata: {name: plain}, spec: {initContainers: [{name: i, image: busybox, command: [sh, -c, exit 0]}], containers: [{name: c, image: nginx}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: limit}, spec: {containers: [{name: c, image: nginx, resources: {limits: {cpu: "1"}}}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: request}, spec: {containers: [{name: c, image: nginx, resources: {requests: {cpu: "1", memory: 1Mi}}}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: big}, spec: {containers: [{name: c, image: nginx, resources: {requests: {cpu: 10m}, limits: {cpu: "4"}}}, {name: d, image: nginx, resources: {limits: {cpu: "2"}}}]}}
  - {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: small}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}
  - {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: large}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 50Gi}}}}
- see: pods limitranges
- kubectl: describe limitrange bounds
- kubectl: create deployment web --image=nginx
- see: pods
- kubectl: set resources deployment web --limits=cpu=3
- see: deployments replicasets
- kubectl: describe namespace $NS
