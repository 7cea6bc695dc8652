about: An aggregated API whose server is missing is unavailable, and says why
alone: true
steps:
- create:
  - {apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: {name: v1.lost.example.com}, spec: {group: lost.example.com, version: v1, groupPriorityMinimum: 100, versionPriority: 10, insecureSkipTLSVerify: true, service: {namespace: $NS, name: lost}}}
  - {apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: {name: wrong}, spec: {group: lost.example.com, version: v1, groupPriorityMinimum: 100, versionPriority: 10, service: {namespace: $NS, name: lost}}}
  - {apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: {name: v2.lost.example.com}, spec: {group: lost.example.com, version: v2, groupPriorityMinimum: 0, versionPriority: 9999, insecureSkipTLSVerify: true, caBundle: YQ==, service: {namespace: "", name: ""}}}
  - {apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: {name: v3.lost.example.com}, spec: {group: lost.example.com, version: v3, groupPriorityMinimum: 100, versionPriority: 10}}
- until: apiservices/v1.lost.example.com status.conditions.0.reason=ServiceNotFound
- get: apiservices/v1.lost.example.com
- get: /apis/lost.example.com/v1
- get: /apis/lost.example.com/v1/namespaces/x/things
- get: /apis/lost.example.com
- create: {apiVersion: v1, kind: Service, metadata: {name: lost}, spec: {selector: {app: lost}, ports: [{port: 8443}]}}
- sleep: 3
- get: apiservices/v1.lost.example.com
- patch: services/lost
  to: {spec: {ports: [{port: 443}]}}
- sleep: 3
- get: apiservices/v1.lost.example.com
- get: /apis/lost.example.com/v1
- kubectl: get apiservice v1.lost.example.com
- delete: apiservices/v1.lost.example.com
- sleep: 2
- get: /apis/lost.example.com/v1
- get: apiservices/v1.apps
- get: /apis/nothing.example.com/v1/things
- get: /nowhere
- get: /api
accept:
  "ServicePortError|MissingEndpoints|ServiceNotFound|message: real .*(port|endpointslices)": here a component of its name stands for the Service behind an API
  "get /apis/lost.example.com ›": a group of which nothing is served has no local versions here
