about: Owner references and finalizers decide when an object goes, and which are refused
steps:
- create:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: owner, finalizers: [example.com/wait]}}
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: a, finalizers: [short]}}
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: b, finalizers: [example.com/ok, "bad name/x", other]}}
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: c, ownerReferences: [{apiVersion: v1, kind: Event, name: e, uid: u}]}}
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: d, ownerReferences: [{apiVersion: events.k8s.io/v1, kind: Event, name: e, uid: u}]}}
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: e, ownerReferences: [{apiVersion: "", kind: "", name: "", uid: ""}]}}
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: f, ownerReferences: [{apiVersion: v1, kind: Pod, name: p, uid: u, controller: true}, {apiVersion: v1, kind: Pod, name: q, uid: v, controller: true}]}}
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: g, finalizers: [orphan, foregroundDeletion]}}
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: h, ownerReferences: [{apiVersion: v1/beta/x, kind: Pod, name: p, uid: u}]}}
- delete: configmaps/owner
  propagationPolicy: Foreground
- see: configmaps
- patch: configmaps/owner
  to: {data: {still: here}}
- patch: configmaps/owner
  to: {metadata: {finalizers: [example.com/wait, example.com/late]}}
- patch: configmaps/owner
  to: {metadata: {finalizers: null}}
- see: configmaps
- create:
    apiVersion: apps/v1
    kind: ReplicaSet
    metadata: {name: web}
    spec: {replicas: 1, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}, finalizers: [example.com/hold]}, spec: {containers: [{name: c, image: nginx}]}}}
- until: replicasets/web status.readyReplicas=1
- delete: replicasets/web
  propagationPolicy: Foreground
- see: replicasets pods
- kubectl: get pods -o name
- delete: pods
- see: replicasets
- create:
    apiVersion: apps/v1
    kind: ReplicaSet
    metadata: {name: orphans}
    spec: {replicas: 1, selector: {matchLabels: {app: o}}, template: {metadata: {labels: {app: o}}, spec: {containers: [{name: c, image: nginx}]}}}
- until: replicasets/orphans status.readyReplicas=1
- delete: replicasets/orphans
  propagationPolicy: Orphan
- delete: replicasets/orphans
  propagationPolicy: Sideways
- delete: configmaps/kube-root-ca.crt
  preconditions: {uid: other}
- see: replicasets pods
