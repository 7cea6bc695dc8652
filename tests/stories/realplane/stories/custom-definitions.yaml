about: Definitions of custom resources that are refused, and why
steps:
- create:
  - {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: a.b.com}, spec: {group: b.com, scope: Namespaced, names: {plural: a, kind: A}, versions: [{name: v1, served: true, storage: false, schema: {openAPIV3Schema: {type: object}}}]}}
  - {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: a.b.com}, spec: {group: b.com, scope: Wide, names: {plural: a, kind: A}, versions: [{name: v1, served: true, storage: true}, {name: v2, served: true, storage: true, schema: {openAPIV3Schema: {type: string}}}]}}
  - {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: wrong.b.com}, spec: {group: b.com, scope: Namespaced, names: {plural: a, kind: a_b}, versions: [{name: V1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {}, b: {type: array}, c: {type: strin}}}}}]}}
  - {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: a.b.k8s.io}, spec: {group: b.k8s.io, scope: Namespaced, names: {plural: a, kind: A}, versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}
  - apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata: {name: a.b.com}
    spec:
      group: b.com
      scope: Namespaced
      names: {plural: a, kind: A}
      versions:
      - name: v1
        served: true
        storage: true
        schema:
          openAPIV3Schema:
            type: object
            x-kubernetes-validations: [{rule: "self.x == 1"}, {rule: "self.a == 1"}, {rule: "1"}, {rule: ""}, {rule: "self.a.size() > 'a'"}, {rule: "self.l.all(x, x.n > 'a')"}, {rule: "true", messageExpression: "1"}, {rule: "true", fieldPath: .nope}]
            properties:
              a: {type: string}
              l: {type: array, items: {type: object, properties: {n: {type: integer}}}}
              m: {type: object, additionalProperties: {type: integer}, x-kubernetes-validations: [{rule: "self.all(k, self[k] == 'a')"}]}
              i: {x-kubernetes-int-or-string: true, x-kubernetes-validations: [{rule: "self > 3"}]}
              d: {type: string, format: date-time, x-kubernetes-validations: [{rule: "self == 'x'"}]}
              big: {type: array, items: {type: array, items: {type: string, x-kubernetes-validations: [{rule: "self.matches('a+')"}]}}}
- create:
  - {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: gadgets.twice.example.com}, spec: {group: twice.example.com, scope: Namespaced, names: {plural: gadgets, kind: Gadget}, versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}, {name: v1beta1, served: true, storage: false, deprecated: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}
- sleep: 4
- create: {apiVersion: twice.example.com/v1beta1, kind: Gadget, metadata: {name: x}, spec: {any: [1, two, {three: 3.5}]}}
- get: gadgets.v1.twice.example.com/x
- get: /apis/twice.example.com
- get: /apis/twice.example.com/v1
- patch: customresourcedefinitions/gadgets.twice.example.com
  how: json
  to: [{op: replace, path: /spec/versions/0/storage, value: false}, {op: replace, path: /spec/versions/1/storage, value: true}]
- get: customresourcedefinitions/gadgets.twice.example.com
- patch: customresourcedefinitions/gadgets.twice.example.com
  how: json
  to: [{op: remove, path: /spec/versions/0}]
- patch: customresourcedefinitions/gadgets.twice.example.com
  to: {spec: {group: other, scope: Cluster}}
- patch: customresourcedefinitions/gadgets.twice.example.com/status
  to: {status: {storedVersions: [v1beta1]}}
- delete: customresourcedefinitions/gadgets.twice.example.com
- sleep: 4
- get: gadgets.v1.twice.example.com/x
accept:
  "estimated rule cost": kubelab does not estimate what rules cost
