about: LoadBalancer Services, their ports, status and changes of type
steps:
- create:
  - {apiVersion: v1, kind: Service, metadata: {name: lb}, spec: {type: LoadBalancer, loadBalancerClass: example.com/mine, selector: {app: web}, ports: [{name: http, port: 80}, {name: dns, port: 53, protocol: UDP}]}}
  - {apiVersion: v1, kind: Service, metadata: {name: local}, spec: {type: LoadBalancer, loadBalancerClass: example.com/mine, externalTrafficPolicy: Local, loadBalancerSourceRanges: [10.0.0.0/8], selector: {app: web}, ports: [{port: 80}]}}
  - {apiVersion: v1, kind: Service, metadata: {name: portless}, spec: {type: LoadBalancer, loadBalancerClass: example.com/mine, allocateLoadBalancerNodePorts: false, selector: {app: web}, ports: [{port: 80}]}}
  - {apiVersion: v1, kind: Service, metadata: {name: a}, spec: {loadBalancerClass: example.com/mine, allocateLoadBalancerNodePorts: false, ports: [{port: 80}]}}
  - {apiVersion: v1, kind: Service, metadata: {name: b}, spec: {type: LoadBalancer, loadBalancerClass: Mine!, loadBalancerSourceRanges: [10.0.0.0], ports: [{port: 80}]}}
  - {apiVersion: v1, kind: Service, metadata: {name: c}, spec: {type: NodePort, ports: [{port: 80, nodePort: 80}]}}
  - {apiVersion: v1, kind: Service, metadata: {name: d}, spec: {type: ClusterIP, healthCheckNodePort: 31000, trafficDistribution: Nearby, ports: [{port: 80, nodePort: 31001}]}}
- see: services
- patch: services/lb/status
  to: {status: {loadBalancer: {ingress: [{ip: 203.0.113.9, ports: [{port: 80, protocol: TCP}]}, {hostname: lb.example.com}]}}}
- patch: services/lb/status
  to: {status: {loadBalancer: {ingress: [{ip: nope}, {hostname: "a b", ipMode: VIP}, {ip: 203.0.113.9, ipMode: Ether}]}}}
- kubectl: get services
- kubectl: describe service lb
- patch: services/lb
  to: {spec: {loadBalancerClass: example.com/other}}
- patch: services/lb
  to: {spec: {loadBalancerClass: null}}
- patch: services/lb
  to: {spec: {type: NodePort}}
- see: services
- patch: services/lb
  to: {spec: {type: ClusterIP, loadBalancerClass: null}}
- patch: services/local
  to: {spec: {externalTrafficPolicy: Cluster}}
- patch: services/portless
  to: {spec: {allocateLoadBalancerNodePorts: true}}
- patch: services/portless
  how: strategic
  to: {spec: {ports: [{port: 81, name: more}]}}
- see: services
- patch: services/local
  to: {spec: {type: ExternalName, externalName: x.example.com, clusterIP: "", clusterIPs: null}}
- patch: services/local
  to: {spec: {type: ExternalName, externalName: x.example.com, clusterIP: "", clusterIPs: null, loadBalancerClass: null, loadBalancerSourceRanges: null}}
- create:
  - {apiVersion: v1, kind: Service, metadata: {name: e1}, spec: {type: ExternalName, externalName: a.b, internalTrafficPolicy: Cluster}}
  - {apiVersion: v1, kind: Service, metadata: {name: e2}, spec: {ports: [{port: 80}]}}
- patch: services/e2
  to: {spec: {type: ExternalName, externalName: a.b, internalTrafficPolicy: Local, clusterIP: "", clusterIPs: null}}
- see: services endpointslices
