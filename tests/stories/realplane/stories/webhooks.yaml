about: Webhooks with their defaults and errors, and what happens when nobody answers them
alone: true
steps:
- create:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingWebhookConfiguration
    metadata: {name: lost.$NS}
    webhooks:
    - name: must.example.com
      clientConfig: {service: {namespace: $NS, name: nobody, path: /check}}
      rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [configmaps]}]
      namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: $NS}}
      objectSelector: {matchLabels: {hook: must}}
      sideEffects: None
      admissionReviewVersions: [v1]
    - name: may.example.com
      failurePolicy: Ignore
      clientConfig: {service: {namespace: $NS, name: nobody}}
      rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [configmaps]}]
      namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: $NS}}
      objectSelector: {matchLabels: {hook: may}}
      sideEffects: NoneOnDryRun
      matchConditions: [{name: named, expression: object.metadata.name != 'free'}]
      admissionReviewVersions: [v1]
    - name: effects.example.com
      clientConfig: {service: {namespace: $NS, name: nobody}}
      rules: [{apiGroups: [""], apiVersions: [v1], operations: ["*"], resources: [configmaps], scope: Cluster}]
      sideEffects: None
      admissionReviewVersions: [v1]
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingWebhookConfiguration
    metadata: {name: bad.$NS}
    webhooks:
    - {name: short, clientConfig: {}, rules: [{apiGroups: ["*", a], apiVersions: [], operations: [MAKE], resources: [a/*, a/b]}], sideEffects: Some, timeoutSeconds: 31, admissionReviewVersions: [v7]}
    - {name: a.b.c, clientConfig: {url: "http://x/y?z#q"}, failurePolicy: Perhaps, matchPolicy: Near, reinvocationPolicy: Always, admissionReviewVersions: [], matchConditions: [{name: "", expression: object.a.}, {name: x, expression: "1"}]}
- sleep: 2
- get: validatingwebhookconfigurations/lost.$NS
- create:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: free, labels: {hook: no}}}
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: may, labels: {hook: may}}}
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: must, labels: {hook: must}}}
- kubectl: create configmap plain --from-literal=a=b
- kubectl: get validatingwebhookconfigurations lost.$NS
