about: Lists in pages, resource versions, bookmarks and watches
steps:
- create:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: a, labels: {x: "1"}}}
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: b, labels: {x: "2"}}}
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: c}}
- get: configmaps?limit=2
  keep: {next: metadata.continue, rv: metadata.resourceVersion}
- get: configmaps?limit=2&continue=$next
- get: configmaps?continue=nonsense
- get: configmaps?labelSelector=x
- get: configmaps?labelSelector=x%20in%20(1,3),x!%3D3
- get: configmaps?labelSelector=x%20near%203
- get: configmaps?fieldSelector=metadata.name%3Da
- get: configmaps?fieldSelector=data.x%3Da
- patch: configmaps/a
  to: {data: {k: v}}
- patch: configmaps/b
  to: {metadata: {labels: {x: "1"}}}
- delete: configmaps/c
- get: configmaps?watch=true&timeoutSeconds=2&resourceVersion=$rv
- get: configmaps?watch=true&timeoutSeconds=2&resourceVersion=$rv&labelSelector=x%3D1
- get: configmaps?watch=true&timeoutSeconds=2&sendInitialEvents=true
- get: configmaps?watch=true&timeoutSeconds=2&resourceVersion=x
- get: configmaps?resourceVersion=$rv&resourceVersionMatch=Exact
- get: configmaps?resourceVersionMatch=Exact
- get: configmaps?resourceVersion=0&resourceVersionMatch=Exact
- get: configmaps?resourceVersion=999999999
- get: configmaps/a?resourceVersion=999999999
- get: configmaps?resourceVersion=-1
- get: configmaps?limit=-1
- get: configmaps?limit=x
- get: configmaps/a
  accept: application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1
- get: configmaps
  accept: application/json;as=Table;g=meta.k8s.io;v=v1
- get: configmaps/a
  accept: application/json;as=Table;g=meta.k8s.io;v=v1
- get: configmaps
  accept: text/plain
- put: configmaps/a
  body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a, resourceVersion: "1"}}
- put: configmaps/a
  body: {apiVersion: v1, kind: ConfigMap, metadata: {name: b}}
- put: configmaps/new
  body: {apiVersion: v1, kind: ConfigMap, metadata: {name: new}}
- put: configmaps/new2
  body: {apiVersion: v1, kind: ConfigMap, metadata: {name: new2, uid: x}}
- see: configmaps
accept:
  "columnDefinitions.*description": tables tell what metadata is, and leave out the other descriptions
