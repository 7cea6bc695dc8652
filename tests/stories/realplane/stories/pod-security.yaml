about: Pod Security levels refuse, warn, and look at what is there already
steps:
- patch: namespaces/$NS
  to: {metadata: {labels: {pod-security.kubernetes.io/enforce: baseline, pod-security.kubernetes.io/warn: restricted}}}
- create:
  - {apiVersion: v1, kind: Pod, metadata: {name: host}, spec: {hostNetwork: true, hostPID: true, volumes: [{name: v, hostPath: {path: /}}], containers: [{name: c, image: nginx, ports: [{containerPort: 80, hostPort: 80}], securityContext: {privileged: true, capabilities: {add: [NET_ADMIN, CHOWN]}}}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: plain}, spec: {containers: [{name: c, image: nginx}, {name: d, image: nginx, securityContext: {runAsNonRoot: true}}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: strict}, spec: {securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}, containers: [{name: c, image: nginx, securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: root}, spec: {securityContext: {runAsUser: 0, sysctls: [{name: kernel.msgmax, value: "1"}], seLinuxOptions: {type: evil}}, containers: [{name: c, image: nginx, securityContext: {procMount: Unmasked, seccompProfile: {type: Unconfined}}}]}}
- create: {apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: 0, selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {hostIPC: true, containers: [{name: c, image: nginx}]}}}}
- patch: namespaces/$NS
  to: {metadata: {labels: {pod-security.kubernetes.io/enforce: restricted}}}
- patch: namespaces/$NS
  to: {metadata: {labels: {pod-security.kubernetes.io/enforce: strict, pod-security.kubernetes.io/warn-version: v9.9.9}}}
- patch: pods/plain
  to: {metadata: {labels: {a: b}}}
- patch: pods/plain
  how: strategic
  to: {spec: {containers: [{name: c, image: "nginx:1"}]}}
- create: {apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: rs}, spec: {replicas: 1, selector: {matchLabels: {a: c}}, template: {metadata: {labels: {a: c}}, spec: {containers: [{name: c, image: nginx}]}}}}
- sleep: 2
- kubectl: get pods -o name
- kubectl: get replicaset rs -o jsonpath={.status.conditions[*].message}
