about: Init containers and sidecars count for requests, quotas and QoS, and are checked
steps:
- create: {apiVersion: v1, kind: ResourceQuota, metadata: {name: q}, spec: {hard: {requests.cpu: "3", limits.cpu: "20"}}}
- sleep: 1
- create:
  - {apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {initContainers: [{name: i, image: busybox, command: [sh, -c, exit 0], resources: {requests: {cpu: "1"}, limits: {cpu: "1"}}}], containers: [{name: c, image: nginx, resources: {requests: {cpu: 100m}, limits: {cpu: "2"}}}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: b}, spec: {initContainers: [{name: s, image: busybox, command: [sh, -c, sleep 1000], restartPolicy: Always, resources: {requests: {cpu: 200m}, limits: {cpu: 200m}}}, {name: i, image: busybox, command: [sh, -c, exit 0], resources: {requests: {cpu: 500m}, limits: {cpu: 500m}}}], containers: [{name: c, image: nginx, resources: {requests: {cpu: 100m}, limits: {cpu: 100m}}}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: c}, spec: {overhead: {cpu: 100m}, containers: [{name: c, image: nginx, resources: {limits: {cpu: 300m}}}]}}
- see: resourcequotas pods
- create:
  - {apiVersion: v1, kind: Pod, metadata: {name: d}, spec: {initContainers: [{name: s, image: nginx, restartPolicy: Never}], containers: [{name: c, image: nginx}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: e}, spec: {initContainers: [{name: c, image: nginx, readinessProbe: {httpGet: {port: 80}}, lifecycle: {postStart: {exec: {command: [a]}}}}], containers: [{name: c, image: nginx, restartPolicy: Always}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: f}, spec: {initContainers: [{name: s, image: nginx, restartPolicy: Always, readinessProbe: {tcpSocket: {port: x y}}}], containers: []}}
  - {apiVersion: v1, kind: Pod, metadata: {name: g}, spec: {resources: {requests: {cpu: 100m}, limits: {cpu: 50m}}, containers: [{name: c, image: nginx, resources: {requests: {cpu: 200m}, limits: {cpu: 300m}}}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: h}, spec: {resources: {requests: {cpu: 100m, memory: 1Mi}, limits: {cpu: 100m, memory: 1Mi}}, containers: [{name: c, image: nginx}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: i}, spec: {ephemeralContainers: [{name: x, image: y}], containers: [{name: c, image: " nginx "}]}}
- see: resourcequotas pods