about: Server-side apply merges lists by their keys, takes back what it gave, and meets other managers
steps:
- patch: services/s
  how: apply
  manager: a
  to: {apiVersion: v1, kind: Service, metadata: {name: s}, spec: {selector: {x: "1"}, ports: [{port: 80, name: a}, {port: 81, name: b}]}}
- patch: services/s
  how: apply
  manager: b
  to: {apiVersion: v1, kind: Service, metadata: {name: s}, spec: {ports: [{port: 82, name: c}]}}
- patch: services/s
  how: apply
  manager: b
  to: {apiVersion: v1, kind: Service, metadata: {name: s}, spec: {type: NodePort, ports: [{port: 82, name: d}, {port: 80, name: z}]}}
- patch: services/s
  how: apply
  manager: a
  to: {apiVersion: v1, kind: Service, metadata: {name: s}, spec: {selector: {x: "1"}, ports: [{port: 80, name: a}]}}
- see: services
- patch: services/s
  how: apply
  manager: a
  to: {apiVersion: v1, kind: Service, metadata: {name: s}, spec: {ports: [{port: 80, name: a}, {port: 80, name: b}]}}
- patch: pods/p
  how: apply
  manager: a
  to: {apiVersion: v1, kind: Pod, metadata: {name: p, finalizers: [a.b/c]}, spec: {containers: [{name: c, image: nginx, env: [{name: A, value: "1"}]}, {name: d, image: busybox}]}}
- patch: pods/p
  how: apply
  manager: b
  to: {apiVersion: v1, kind: Pod, metadata: {name: p, finalizers: [d.e/f]}, spec: {containers: [{name: c, image: "nginx:1"}]}}
- patch: pods/p
  how: apply
  manager: b
  force: true
  to: {apiVersion: v1, kind: Pod, metadata: {name: p, finalizers: [d.e/f]}, spec: {containers: [{name: c, image: "nginx:1"}]}}
- patch: pods/p
  how: apply
  manager: a
  to: {apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {containers: [{name: c, env: [{name: A, value: "1"}]}, {name: d, image: busybox}]}}
- kubectl: get pod p -o jsonpath={.metadata.finalizers}{.spec.containers[*].image}
- kubectl: apply -f it.yaml
  files: {it.yaml: &cm {apiVersion: v1, kind: ConfigMap, metadata: {name: m}, data: {a: "1", b: "2"}}}
- kubectl: apply --server-side -f it.yaml
  files: {it.yaml: {apiVersion: v1, kind: ConfigMap, metadata: {name: m}, data: {a: "2"}}}
- kubectl: get configmap m -o yaml --show-managed-fields
- kubectl: apply -f it.yaml
  files: {it.yaml: *cm}
- kubectl: apply --server-side --field-manager=other -f it.yaml
  files: {it.yaml: {apiVersion: v1, kind: ConfigMap, metadata: {name: m}, data: {b: "3", c: "4"}}}
- kubectl: delete pod p --wait=false
- patch: pods/p
  to: {metadata: {finalizers: null}}
- see: configmaps pods
