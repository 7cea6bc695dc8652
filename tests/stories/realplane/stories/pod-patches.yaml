about: Patches of every type, what may change in a pod, and its generation
steps:
- create: {apiVersion: v1, kind: Pod, metadata: {name: p, labels: {a: "1"}}, spec: {containers: [{name: c, image: nginx, env: [{name: A, value: "1"}, {name: B, value: "2"}], resources: {requests: {cpu: 100m}}}, {name: d, image: busybox, command: [sh, -c, sleep 1000]}]}}
- until: pods/p status.phase=Running
- get: pods/p
  keep: {last: spec.tolerations.1.key}
- patch: pods/p
  how: json
  to: [{op: remove, path: /spec/tolerations/1}]
- kubectl: get pod p -o jsonpath={.metadata.generation}
- patch: pods/p
  how: strategic
  to: {spec: {containers: [{name: c, image: "nginx:1.28"}]}}
- kubectl: get pod p -o jsonpath={.metadata.generation}
- patch: pods/p
  how: merge
  to: {spec: {containers: [{name: c, image: "nginx:1.28"}]}}
- patch: pods/p
  how: strategic
  to: {spec: {containers: [{name: c, env: [{name: A, value: "2"}]}]}}
- patch: pods/p
  how: json
  to: [{op: test, path: /metadata/labels/a, value: "2"}, {op: remove, path: /metadata/labels/a}]
- patch: pods/p
  how: json
  to: [{op: remove, path: /metadata/labels/nope}]
- patch: pods/p
  how: json
  to: [{op: sing, path: /metadata}]
- patch: pods/p
  how: json
  to: [{op: move, from: /metadata/labels/a, path: /metadata/labels/b}, {op: copy, from: /metadata/labels/b, path: /metadata/labels/c}]
- patch: pods/p
  how: strategic
  to: {metadata: {labels: {b: null, d: x}, $retainKeys: [a]}}
- patch: pods/p
  how: strategic
  to: {spec: {tolerations: [{key: x, operator: Exists}]}}
- patch: pods/p
  how: strategic
  to: {spec: {$setElementOrder/containers: [{name: d}, {name: c}], containers: [{name: c, $patch: delete}]}}
- patch: pods/p
  to: {spec: {activeDeadlineSeconds: 10000, terminationGracePeriodSeconds: 3, nodeName: other}}
- patch: pods/p
  to: {spec: {activeDeadlineSeconds: 100000}}
- patch: pods/p
  to: {spec: {activeDeadlineSeconds: 1000}}
- patch: pods/p
  to: {metadata: {name: q}}
- patch: pods/p
  to: {metadata: {uid: q, resourceVersion: "1"}}
- patch: pods/p
  to: {metadata: {generation: 99, labels: {z: z}}}
- patch: pods/p/resize
  how: strategic
  to: {spec: {containers: [{name: c, resources: {requests: {cpu: 200m}}}]}}
- patch: pods/p/resize
  how: strategic
  to: {spec: {containers: [{name: c, resources: {requests: {gpu: 1}}}]}}
- patch: pods/p/ephemeralcontainers
  how: strategic
  to: {spec: {ephemeralContainers: [{name: dbg, image: busybox, targetContainerName: c}]}}
- patch: pods/p/ephemeralcontainers
  how: strategic
  to: {spec: {ephemeralContainers: [{name: dbg, image: other}, {name: c, image: x, ports: [{containerPort: 3}]}]}}
- patch: pods/nobody
  to: {metadata: {labels: {a: b}}}
- kubectl: get pod p -o jsonpath={.metadata.generation}{.metadata.labels}
- kubectl: patch pod p -p '{"metadata":{"labels":{"z":"y"}}}'
- kubectl: patch pod p -p '{"metadata":{"labels":{"z":"y"}}}'
- kubectl: patch pod p --type=json -p '[{"op":"add","path":"/metadata/labels/q","value":"r"}]' -o name
- kubectl: label pod p z- nope-
- kubectl: label pod p d=e
- kubectl: annotate --overwrite pod p n=1
