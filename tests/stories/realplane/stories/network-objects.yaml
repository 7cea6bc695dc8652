about: Ingresses, classes and network policies with their defaults and changes
steps:
- create:
  - {apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: mine.$NS}, spec: {controller: example.com/ingress, parameters: {kind: X, name: y, scope: Namespace}}}
  - {apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: ok.$NS}, spec: {controller: example.com/ingress, parameters: {kind: X, name: y}}}
  - {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web}, spec: {ingressClassName: ok.$NS, tls: [{hosts: [a.example.com], secretName: t}], rules: [{host: a.example.com, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}, {path: /x, pathType: ImplementationSpecific, backend: {resource: {kind: A, name: b}}}]}}]}}
  - {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: default, annotations: {kubernetes.io/ingress.class: old}}, spec: {defaultBackend: {service: {name: web, port: {name: http}}}}}
  - {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: both, annotations: {kubernetes.io/ingress.class: old}}, spec: {ingressClassName: a, defaultBackend: {service: {name: web, port: {name: http}}}}}
  - {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: empty}, spec: {}}
  - {apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: deny}, spec: {podSelector: {}}}
  - {apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: some}, spec: {podSelector: {matchLabels: {a: b}}, egress: [{ports: [{port: 53}, {port: 1000, endPort: 2000, protocol: UDP}], to: [{namespaceSelector: {}, podSelector: {matchExpressions: [{key: x, operator: In, values: [y, z]}]}}, {ipBlock: {cidr: 10.0.0.0/8, except: [10.1.0.0/16]}}]}]}}
- see: ingresses networkpolicies
- kubectl: get ingress,networkpolicy
- kubectl: describe ingress web
- kubectl: describe networkpolicy some
- patch: ingresses/web/status
  to: {status: {loadBalancer: {ingress: [{ip: 203.0.113.1}]}}}
- kubectl: get ingress web
- patch: ingresses/web
  to: {spec: {ingressClassName: "Bad!"}}
- patch: ingressclasses/ok.$NS
  to: {spec: {controller: other.com/x}}
- kubectl: create ingress cli --rule="b.example.com/path*=svc:8080,tls=sec" --class=x
- see: ingresses
