about: Where pods go by selectors, affinity, spread and room, and why they wait
alone: true
nodes: true
steps:
- kubectl: label node node-1 zone=a disk=ssd
- kubectl: label node node-2 zone=b
- kubectl: label node node-3 zone=b gen=7
- create:
  - {apiVersion: v1, kind: Pod, metadata: {name: select, labels: {app: x}}, spec: {nodeSelector: {disk: ssd}, containers: [{name: c, image: nginx}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: nowhere}, spec: {nodeSelector: {disk: tape}, containers: [{name: c, image: nginx}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: greater}, spec: {affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: gen, operator: Gt, values: ["5"]}]}]}}}, containers: [{name: c, image: nginx}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: gated}, spec: {schedulingGates: [{name: a.b/c}], containers: [{name: c, image: nginx}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: foreign}, spec: {schedulerName: other, containers: [{name: c, image: nginx}]}}
- until: pods/select status.phase=Running
- create:
  - {apiVersion: v1, kind: Pod, metadata: {name: near}, spec: {affinity: {podAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone, labelSelector: {matchLabels: {app: x}}}]}}, containers: [{name: c, image: nginx}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: far}, spec: {nodeSelector: {zone: a}, affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone, labelSelector: {matchLabels: {app: x}}}]}}, containers: [{name: c, image: nginx}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: port1}, spec: {nodeSelector: {disk: ssd}, containers: [{name: c, image: nginx, ports: [{containerPort: 80, hostPort: 8080}]}]}}
- until: pods/port1 status.phase=Running
- create:
  - {apiVersion: v1, kind: Pod, metadata: {name: port2}, spec: {nodeSelector: {disk: ssd}, containers: [{name: c, image: nginx, ports: [{containerPort: 80, hostPort: 8080}]}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: big}, spec: {containers: [{name: c, image: nginx, resources: {requests: {cpu: "5", memory: 9Gi, nvidia.com/gpu: 1}, limits: {nvidia.com/gpu: 1}}}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: noclaim}, spec: {volumes: [{name: v, persistentVolumeClaim: {claimName: nothing}}], containers: [{name: c, image: nginx}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: spread, labels: {app: x}}, spec: {nodeSelector: {zone: a}, topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, nodeAffinityPolicy: Ignore, labelSelector: {matchLabels: {app: x}}}], containers: [{name: c, image: nginx}]}}
- see: pods events
- patch: pods/gated
  to: {spec: {schedulingGates: null, nodeSelector: {zone: a}}}
- patch: pods/nowhere
  to: {spec: {schedulingGates: [{name: x}]}}
- post: pods/foreign/binding
  body: {apiVersion: v1, kind: Binding, metadata: {name: foreign}, target: {kind: Node, name: node-3}}
- post: pods/foreign/binding
  body: {apiVersion: v1, kind: Binding, metadata: {name: foreign}, target: {kind: Node, name: node-2}}
- see: pods
- kubectl: get pods -o wide