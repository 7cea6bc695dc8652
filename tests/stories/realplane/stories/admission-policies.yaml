about: Admission policies are checked for types, bound, and refuse, warn or audit
alone: true
steps:
- create:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingAdmissionPolicy
    metadata: {name: good.$NS}
    spec:
      matchConstraints: {resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [deployments]}]}
      variables: [{name: count, expression: object.spec.replicas}]
      validations:
      - {expression: variables.count <= 3, messageExpression: "'at most 3, not ' + string(variables.count)", reason: Forbidden}
      - {expression: "has(object.metadata.labels) && 'team' in object.metadata.labels", message: it needs a team}
  - apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingAdmissionPolicy
    metadata: {name: mistyped.$NS}
    spec:
      failurePolicy: Ignore
      matchConstraints: {resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments, statefulsets, deployments/scale]}]}
      validations:
      - {expression: object.spec.replicas > "3"}
      - {expression: object.spec.replica > 3, messageExpression: "'no ' + string(object.spec.nothing)"}
      - {expression: "object.spec.template.spec.containers.all(c, c.imag == 'x')"}
      - {expression: "object.metadata.labels.all(k, k.startsWith('a') && object.metadata.labels[k] > 2)"}
      - {expression: "object.metadata.creationTimestamp == 'x' || object.metadata.name == 3"}
      - {expression: "has(object.spec.selector.matchLables) || object.spec.strategy.rollingUpdate.maxSurge == 3"}
      - {expression: "!object.spec.replicas || object.spec.template.spec.containers[0].resources.limits['cpu'] == 1"}
  - apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingAdmissionPolicy
    metadata: {name: params.$NS}
    spec:
      failurePolicy: Ignore
      paramKind: {apiVersion: v1, kind: ConfigMap}
      matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: ["*"], operations: [CREATE], resources: [configmaps, secrets]}]}
      matchConditions: [{name: named, expression: object.metadata.name.startsWith('x')}]
      variables: [{name: v, expression: object.dat}]
      validations:
      - {expression: params.data.max == object.data.max}
      - {expression: params.dat.max == 3 && variables.v == 2}
      auditAnnotations: [{key: k, valueExpression: string(object.metadata.nam)}]
  - apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingAdmissionPolicy
    metadata: {name: every.$NS}
    spec:
      failurePolicy: Ignore
      matchConstraints: {resourceRules: [{apiGroups: ["*"], apiVersions: ["*"], operations: [CREATE], resources: ["*"]}]}
      validations: [{expression: object.spec.replicas > "3"}]
  - apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingAdmissionPolicy
    metadata: {name: bad.$NS}
    spec:
      matchConstraints: {resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments]}]}
      validations:
      - {expression: object.spec.replicas >}
      - {expression: "object."}
      - {expression: "object.a b"}
      - {expression: "(object.a"}
      - {expression: "[1, 2 == object.a"}
      - {expression: "object.a == )"}
      - {expression: "object.a ? true"}
      - {expression: "object.spec.template.spec.containers.all(c, c.image + 1 == 'x')"}
      - {expression: "request.operatio == 'x' || namespaceObject.metadata.nam == 'x' || variables.w == 2"}
      - {expression: "1 + 1"}
      - {expression: 'undeclared == 1'}
      - {expression: "'a' == 1"}
      - {expression: "true", reason: Nonsense}
- sleep: 2
- get: validatingadmissionpolicies/good.$NS
- get: validatingadmissionpolicies/mistyped.$NS
- get: validatingadmissionpolicies/params.$NS
- get: validatingadmissionpolicies/every.$NS
- kubectl: describe validatingadmissionpolicy mistyped.$NS
- create:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingAdmissionPolicyBinding
    metadata: {name: good.$NS}
    spec: {policyName: good.$NS, validationActions: [Deny], matchResources: {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: $NS}}}}
  - apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingAdmissionPolicyBinding
    metadata: {name: warn.$NS}
    spec: {policyName: good.$NS, validationActions: [Warn, Audit], matchResources: {objectSelector: {matchLabels: {soft: "yes"}}}}
  - apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingAdmissionPolicyBinding
    metadata: {name: wrong.$NS}
    spec: {policyName: good.$NS, validationActions: [Deny, Warn]}
- sleep: 3
- create: &d {apiVersion: apps/v1, kind: Deployment, metadata: {name: much}, spec: {replicas: 5, selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: nginx}]}}}}
- create: {apiVersion: apps/v1, kind: Deployment, metadata: {name: soft, labels: {soft: "yes", team: a}}, spec: {replicas: 5, selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: nginx}]}}}}
- create: {apiVersion: apps/v1, kind: Deployment, metadata: {name: little, labels: {team: a}}, spec: {replicas: 1, selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: nginx}]}}}}
- kubectl: create deployment none --image=nginx
- kubectl: scale deployment little --replicas=4
- kubectl: get validatingadmissionpolicies,validatingadmissionpolicybindings good.$NS
