about: Who manages which fields after creating, patching, applying, scaling and writing a status
steps:
- create: {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, labels: {a: b}, annotations: {x: y}}, spec: {replicas: 0, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {containers: [{name: c, image: nginx, env: [{name: A, value: "1"}], ports: [{containerPort: 80}, {containerPort: 80, protocol: UDP}]}], tolerations: [{key: a, operator: Exists}]}}}}
- patch: deployments/web?fieldManager=second
  to: {metadata: {labels: {c: d}}, spec: {minReadySeconds: 1}}
- patch: deployments/web
  how: apply
  manager: third
  to: {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, annotations: {z: "1"}}, spec: {template: {spec: {containers: [{name: c, ports: [{containerPort: 81, name: more}]}], volumes: [{name: v, emptyDir: {}}]}}}}
- kubectl: scale deployment web --replicas=1
- patch: deployments/web/status?fieldManager=teller
  to: {status: {conditions: [{type: Odd, status: "True"}]}}
- kubectl: get deployment web -o yaml --show-managed-fields
- patch: deployments/web
  how: apply
  manager: third
  to: {apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {template: {spec: {containers: [{name: c, ports: [{containerPort: 82, name: more}]}]}}}}
- kubectl: get deployment web -o yaml --show-managed-fields
- patch: deployments/web
  to: {metadata: {managedFields: [{}]}}
- kubectl: get deployment web -o jsonpath={.metadata.managedFields}
- create: {apiVersion: v1, kind: Service, metadata: {name: s}, spec: {ports: [{port: 80, name: a}, {port: 81, name: b}], selector: {a: b}}}
- kubectl: get service s -o yaml --show-managed-fields
- create: {apiVersion: v1, kind: Pod, metadata: {name: p, finalizers: [a.b/c], ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: x, uid: "1"}]}, spec: {containers: [{name: c, image: nginx}]}}
- patch: configmaps/x
  how: apply
  manager: me
  to: {apiVersion: v1, kind: ConfigMap, metadata: {name: x, managedFields: [{manager: a, operation: Apply, apiVersion: v1, fieldsType: FieldsV1, fieldsV1: {}}]}}
- patch: configmaps/x
  how: apply
  to: {apiVersion: v1, kind: ConfigMap, metadata: {name: x}}
- patch: configmaps/x
  how: apply
  manager: me
  to: {apiVersion: v1, kind: ConfigMap, metadata: {name: other}}
- patch: configmaps/x
  how: apply
  manager: me
  to: {apiVersion: v1, kind: Secret, metadata: {name: x}}
- patch: configmaps/x
  how: apply
  manager: me
  to: {apiVersion: v1, kind: ConfigMap, metadata: {name: x}, data: {a: 1}, colour: red}
accept:
  "f:last(Transition|Update)Time": kubelab notes no owner of a time that is null
