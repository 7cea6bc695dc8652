about: EndpointSlices follow pods, ports and conditions, and mirror what people write into Endpoints
steps:
- create:
  - {apiVersion: v1, kind: Service, metadata: {name: web, labels: {a: b, service.kubernetes.io/headless: x}}, spec: {selector: {app: web}, ports: [{name: http, port: 80, targetPort: web, appProtocol: http}, {name: alt, port: 81, targetPort: 8081}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: one, labels: {app: web}}, spec: {hostname: one, subdomain: web, containers: [{name: c, image: nginx, ports: [{name: web, containerPort: 8080}]}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: two, labels: {app: web}}, spec: {containers: [{name: c, image: nginx, ports: [{name: web, containerPort: 9090}]}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: three, labels: {app: web}}, spec: {containers: [{name: c, image: nginx}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: stuck, labels: {app: web}}, spec: {containers: [{name: c, image: nosuch, ports: [{name: web, containerPort: 8080}]}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: gated, labels: {app: web}}, spec: {readinessGates: [{conditionType: a.b/c}], containers: [{name: c, image: nginx, ports: [{name: web, containerPort: 8080}]}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: done, labels: {app: web}}, spec: {restartPolicy: Never, containers: [{name: c, image: busybox, command: [sh, -c, exit 0]}]}}
- see: endpointslices endpoints
- create:
  - {apiVersion: v1, kind: Service, metadata: {name: hand}, spec: {ports: [{port: 80}]}}
  - {apiVersion: v1, kind: Endpoints, metadata: {name: hand, labels: {x: y}, annotations: {p: q}}, subsets: [{addresses: [{ip: 192.0.2.1}, {ip: 192.0.2.2, hostname: b, nodeName: node-1}], notReadyAddresses: [{ip: 192.0.2.3}], ports: [{port: 80}]}]}
- see: endpointslices
- patch: endpoints/hand
  to: {subsets: null}
- see: endpointslices
- create:
  - apiVersion: discovery.k8s.io/v1
    kind: EndpointSlice
    metadata: {name: own, labels: {kubernetes.io/service-name: hand}}
    addressType: IPv4
    endpoints: [{addresses: [192.0.2.7], conditions: {ready: false}, zone: a, hints: {forZones: [{name: a}]}}]
    ports: [{port: 80}, {name: any}]
- patch: endpointslices/own
  to: {addressType: IPv6}
- patch: endpointslices/own
  to: {endpoints: [{addresses: [192.0.2.7], deprecatedTopology: {a: b}}], ports: [{name: UPPER, port: 70000, protocol: ICMP}]}
- delete: services/hand
- see: endpointslices
- patch: services/web
  to: {spec: {publishNotReadyAddresses: true}}
- see: endpointslices
- patch: services/web
  to: {spec: {selector: null}}
- see: endpointslices