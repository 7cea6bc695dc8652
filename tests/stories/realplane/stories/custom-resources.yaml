about: Custom resources with defaults, pruning, CEL rules, and values that are kept while they stay as they were
accept:
  'warnings: only .*spec.colour: Invalid value: (\W+chartreuse\W+: )?it must begin with r': 1.36 shows the value that a rule rejects
  'errors: only .*spec.colour: Invalid value: (\W+chartreuse\W+: )?it must begin with r': 1.36 shows the value that a rule rejects
steps:
- create: &crd
    apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata: {name: widgets.ratchet.example.com}
    spec:
      group: ratchet.example.com
      scope: Namespaced
      names: {plural: widgets, singular: widget, kind: Widget, shortNames: [wd], categories: [all]}
      versions:
      - name: v1
        served: true
        storage: true
        subresources: {status: {}, scale: {specReplicasPath: .spec.size, statusReplicasPath: .status.size}}
        additionalPrinterColumns: [{name: Size, type: integer, jsonPath: .spec.size}, {name: Colour, type: string, jsonPath: .spec.colour, priority: 1}]
        schema:
          openAPIV3Schema:
            type: object
            properties:
              spec:
                type: object
                properties:
                  size: {type: integer, default: 1}
                  colour: {type: string}
                  parts: {type: array, items: {type: object, properties: {name: {type: string}, length: {type: integer}}, required: [name]}, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [name]}
                  tags: {type: object, additionalProperties: {type: string}}
              status: {type: object, properties: {size: {type: integer}}}
- until: customresourcedefinitions/widgets.ratchet.example.com status.conditions.1.type=Established
- sleep: 3
- create:
  - {apiVersion: ratchet.example.com/v1, kind: Widget, metadata: {name: one}, spec: {colour: chartreuse, gone: 1, parts: [{name: a, length: 50}, {name: b, length: 2}], tags: {a: xxxxx}}}
  - {apiVersion: ratchet.example.com/v1, kind: Widget, metadata: {name: two}, spec: {size: big}}
  - {apiVersion: ratchet.example.com/v1, kind: Widget, metadata: {name: three}, spec: {parts: [{name: a}, {name: a}, {length: 3}]}}
- get: widgets.v1.ratchet.example.com/one
- kubectl: get widgets
- kubectl: get wd -o wide
- patch: customresourcedefinitions/widgets.ratchet.example.com
  how: json
  to:
  - {op: add, path: /spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/colour/enum, value: [red, green]}
  - {op: add, path: /spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/size/maximum, value: 5}
  - {op: add, path: /spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/parts/items/properties/length/maximum, value: 10}
  - {op: add, path: /spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/tags/additionalProperties/maxLength, value: 3}
  - {op: add, path: /spec/versions/0/schema/openAPIV3Schema/properties/spec/required, value: [owner]}
  - op: add
    path: /spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/colour/x-kubernetes-validations
    value: [{rule: "self.startsWith('r')", message: it must begin with r}]
  - op: add
    path: /spec/versions/0/schema/openAPIV3Schema/properties/spec/x-kubernetes-validations
    value: [{rule: "self.size >= oldSelf.size", message: it may only grow, fieldPath: .size, reason: FieldValueForbidden}, {rule: "!has(self.owner) || self.owner != 'x'", messageExpression: "'not ' + self.colour"}]
  - {op: add, path: /spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/owner, value: {type: string}}
- sleep: 3
- patch: widgets.v1.ratchet.example.com/one
  to: {metadata: {labels: {a: b}}}
- patch: widgets.v1.ratchet.example.com/one
  to: {spec: {size: 3}}
- patch: widgets.v1.ratchet.example.com/one
  to: {spec: {size: 3, owner: me}}
- patch: widgets.v1.ratchet.example.com/one
  to: {spec: {colour: blue}}
- patch: widgets.v1.ratchet.example.com/one
  to: {spec: {size: 2}}
- patch: widgets.v1.ratchet.example.com/one
  to: {spec: {size: 7}}
- patch: widgets.v1.ratchet.example.com/one
  to: {spec: {parts: [{name: b, length: 3}, {name: a, length: 50}]}}
- patch: widgets.v1.ratchet.example.com/one
  to: {spec: {parts: [{name: b, length: 30}, {name: a, length: 50}]}}
- patch: widgets.v1.ratchet.example.com/one
  to: {spec: {tags: {a: xxxxx, b: yy}}}
- patch: widgets.v1.ratchet.example.com/one
  to: {spec: {tags: {b: yyyy}}}
- patch: widgets.v1.ratchet.example.com/one
  to: {spec: {owner: x}}
- kubectl: scale widget one --replicas=4
- get: widgets.v1.ratchet.example.com/one/scale
- patch: widgets.v1.ratchet.example.com/one/status
  to: {status: {size: 4}, spec: {size: 5}}
- get: widgets.v1.ratchet.example.com/one
- kubectl: explain widget.spec
- kubectl: describe widget one
- get: customresourcedefinitions/widgets.ratchet.example.com
