about: Dry runs, strict fields, generated names, and objects that are already there
steps:
- post: configmaps?dryRun=All
  body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}}
- post: configmaps?dryRun=Some
  body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}}
- post: pods?fieldValidation=Strict
  body: {apiVersion: v1, kind: Pod, metadata: {name: a, colour: red}, spec: {nodes: 1, containers: [{name: c, image: nginx, cpu: 1}]}}
- post: pods?fieldValidation=Warn
  body: {apiVersion: v1, kind: Pod, metadata: {name: a, colour: red}, spec: {nodes: 1, containers: [{name: c, image: nginx, cpu: 1}]}}
- post: pods?fieldValidation=Maybe
  body: {apiVersion: v1, kind: Pod, metadata: {name: b}, spec: {containers: [{name: c, image: nginx}]}}
- post: pods
  body: {apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: c, image: nginx}]}}
- post: pods
  body: {apiVersion: v1, kind: Pod, metadata: {}, spec: {containers: [{name: c, image: nginx}]}}
- post: configmaps
  body: {apiVersion: v1, kind: Secret, metadata: {name: a}}
- post: configmaps
  body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a, namespace: other}}
- post: configmaps
  body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: [1]}
- post: configmaps
  body: {kind: ConfigMap, metadata: {name: a}}
- post: configmaps
  body: {apiVersion: v2, kind: ConfigMap, metadata: {name: a}}
- post: configmaps
  body: {apiVersion: v1, kind: ConfigMap, metadata: {generateName: gen-}}
- post: configmaps
  body: {apiVersion: v1, kind: ConfigMap, metadata: {name: -a-, labels: {"a b": "c d", "x/y/z": "1"}, annotations: {"A B": x}, generateName: X}}
- create:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: fixed}, immutable: true, data: {a: b}}
  - {apiVersion: v1, kind: Secret, metadata: {name: fixed}, immutable: true, stringData: {a: b}, data: {a: Yw==, c: ZA==}}
- patch: configmaps/fixed
  to: {data: {a: c}}
- patch: configmaps/fixed
  to: {immutable: false}
- patch: configmaps/fixed
  to: {metadata: {labels: {a: b}}}
- patch: secrets/fixed
  to: {type: other, data: {a: ""}}
- see: configmaps secrets
- delete: configmaps/fixed?dryRun=All
- delete: configmaps/fixed
  dryRun: [All]
- delete: configmaps?labelSelector=a%3Db
- see: configmaps
- kubectl: create configmap x --from-literal=a=b --dry-run=server -o yaml
- kubectl: create -f it.yaml
  files: {it.yaml: &it {apiVersion: v1, kind: ConfigMap, metadata: {name: x}, datum: {a: b}}}
- kubectl: apply -f it.yaml --validate=false
  files: {it.yaml: *it}
- kubectl: apply -f it.yaml --validate=warn
  files: {it.yaml: *it}
- kubectl: diff -f it.yaml
  files: {it.yaml: {apiVersion: v1, kind: ConfigMap, metadata: {name: x}, data: {a: b}}}
accept:
  "(qualified name|valid label key) must consist of": 1.36 says of a label's key what it is
