about: Conversions, warnings and error messages that are easy to get slightly wrong
steps:
- kubectl: create rolebinding z --role=veiwer --user=tom
- kubectl: auth can-i list services --as=tom
- {create: {apiVersion: v1, kind: ConfigMap, metadata: {name: x}}, user: tom}
- create: &keep {apiVersion: v1, kind: ConfigMap, metadata: {name: keep, finalizers: [example.com/hold]}, data: {a: b}}
- delete: configmaps/keep
- create: *keep
- {patch: configmaps/keep, how: strategic, to: {data: {size: 5}}}
- {patch: configmaps/keep, how: strategic, to: {data: {size: true}}}
- {patch: configmaps/keep, how: strategic, to: {data: {size: 1.5}}}
- {patch: configmaps/keep, how: strategic, to: {data: {size: [a]}}}
- {patch: configmaps/keep, how: strategic, to: {immutable: "yes"}}
- {patch: configmaps/keep, to: {metadata: {finalizers: null}}}
- get: configmaps?labelSelector=app:x
- get: configmaps?labelSelector=app%3Dx:y
- create: {apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: 0, selector: {matchLabels: {a: b}}, template: &template {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: nginx}]}}}}
- {patch: deployments/web, how: strategic, to: {spec: {replicas: "3"}}}
- {patch: deployments/web, how: strategic, to: {spec: {template: {spec: {containers: [{name: c, env: [{name: A, value: 1}]}]}}}}}
- {patch: deployments/web, how: strategic, to: {metadata: {labels: {a: 1}}, spec: {paused: true}}}
- create:
  - {apiVersion: apps/v1, kind: Deployment, metadata: {name: bad}, spec: {selector: &bad {matchExpressions: [{key: a, operator: In}]}, template: *template}}
  - {apiVersion: apps/v1, kind: DaemonSet, metadata: {name: bad}, spec: {selector: *bad, template: *template}}
  - {apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: bad}, spec: {selector: *bad, template: *template}}
  - {apiVersion: batch/v1, kind: CronJob, metadata: {name: a}, spec: {schedule: "@every 2w", jobTemplate: &job {spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: nginx}]}}}}}}
  - {apiVersion: batch/v1, kind: CronJob, metadata: {name: a}, spec: {schedule: "@every 20", jobTemplate: *job}}
  - {apiVersion: batch/v1, kind: CronJob, metadata: {name: a}, spec: {schedule: "@every h", jobTemplate: *job}}
  - {apiVersion: batch/v1, kind: CronJob, metadata: {name: a}, spec: {schedule: "*/-1 * * * 7", jobTemplate: *job}}
  - {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: fqdn}, addressType: FQDN, ports: [{}], endpoints: [{addresses: [example.com]}]}
- kubectl: get endpointslice fqdn
- create: {apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: h}, spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, maxReplicas: 3, behavior: {scaleDown: {stabilizationWindowSeconds: 30}}, metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 50}}}, {type: Resource, resource: {name: memory, target: {type: AverageValue, averageValue: 1Gi}}}, {type: ContainerResource, containerResource: {name: cpu, container: c, target: {type: Utilization, averageUtilization: 60}}}, {type: Pods, pods: {metric: {name: hits, selector: {matchLabels: {a: b}}}, target: {type: AverageValue, averageValue: "10"}}}, {type: Object, object: {describedObject: {apiVersion: v1, kind: Service, name: s}, metric: {name: m}, target: {type: AverageValue, averageValue: "2"}}}, {type: External, external: {metric: {name: queue, selector: {matchLabels: {q: r}}}, target: {type: Value, value: "5"}}}]}}
- get: /apis/autoscaling/v1/namespaces/$NS/horizontalpodautoscalers/h
- {patch: /apis/autoscaling/v1/namespaces/$NS/horizontalpodautoscalers/h, to: {spec: {maxReplicas: 4}}}
- {patch: horizontalpodautoscalers/h, how: json, to: [{op: replace, path: /spec/metrics/4/object/target, value: {type: Value, value: "2"}}]}
- {patch: /apis/autoscaling/v1/namespaces/$NS/horizontalpodautoscalers/h, to: {spec: {maxReplicas: 4}}}
- kubectl: get hpa h -o jsonpath={.spec}
- {patch: deployments/web, how: strategic, to: {spec: {template: {spec: {$setElementOrder/containers: [{name: c}], containers: [{name: c, env: [{name: A, value: 1}]}]}}}}}
- create: {apiVersion: v1, kind: Event, metadata: {name: e}, involvedObject: {kind: Pod, name: p, namespace: $NS}, reason: R, message: m, type: Normal}
- get: /apis/events.k8s.io/v1/namespaces/$NS/events/e
- create:
  - {apiVersion: v1, kind: Service, metadata: {name: manual}, spec: {ports: [{port: 80}]}}
  - {apiVersion: v1, kind: Service, metadata: {name: turn}, spec: {selector: {x: z}, ports: [{port: 80}]}}
- create: {apiVersion: v1, kind: Endpoints, metadata: {name: manual}, subsets: [{addresses: [{ip: 10.1.2.3}], ports: [{port: 80}]}]}
- kubectl: get endpointslice -l kubernetes.io/service-name=manual -o jsonpath={.items[0].metadata.generateName}/{.items[0].metadata.name}
- {patch: services/turn, to: {spec: {type: ExternalName, externalName: example.com}}}
- sleep: 1
- {patch: services/turn, to: {spec: {type: ClusterIP, clusterIP: None, externalName: null}}}
- kubectl: get endpoints turn -o jsonpath={.metadata.labels}
- create:
    apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata: {name: owls.zoo.example.net}
    spec:
      group: zoo.example.net
      scope: Namespaced
      names: {plural: owls, kind: Owl}
      versions:
      - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, x-kubernetes-validations: [{rule: self.age > 0, message: not born}], properties: {age: {type: integer}}}}}}}
      - {name: v2, served: true, storage: false, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, properties: {age: {type: integer}, song: {type: string}, nest: {type: object, oneOf: [{required: [tree]}, {required: [barn]}], properties: {tree: {type: string}, barn: {type: string}, eggs: {type: integer, minimum: 0}}}}}}}}}
- sleep: 3
- create:
  - {apiVersion: zoo.example.net/v2, kind: Owl, metadata: {name: o}, spec: {age: 3, song: hoo}}
  - {apiVersion: zoo.example.net/v1, kind: Owl, metadata: {name: egg}, spec: {}}
- kubectl: create -f owl.yaml
  files: {owl.yaml: {apiVersion: zoo.example.net/v2, kind: Owl, metadata: {name: homeless}, spec: {nest: {eggs: -1}}}}
- get: owls.v2.zoo.example.net/o
- get: owls.v2.zoo.example.net/o/scale
- get: owls.v2.zoo.example.net/o/status
- create:
  - {apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicy, metadata: {name: $NS-assign}, spec: {matchConstraints: &match {resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [secrets]}]}, validations: [{expression: "object.type = 'a'"}, {expression: "true & false"}]}}
  - {apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicy, metadata: {name: $NS}, spec: {matchConstraints: *match, validations: [{expression: "request.subResource == ''"}]}}
  - {apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicyBinding, metadata: {name: $NS}, spec: {policyName: $NS, validationActions: [Deny], matchResources: {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: $NS}}}}}
- sleep: 3
- create: {apiVersion: v1, kind: Secret, metadata: {name: s}}
