# Trees of files, each with the folders that are built. Both kubectls must say the same of each.
# Every tree also has the files of `shared`.
shared:
  web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web, labels: {tier: front}}
    spec:
      replicas: 1
      selector: {matchLabels: {app: web}}
      template:
        metadata: {labels: {app: web}}
        spec:
          serviceAccountName: robot
          initContainers: [{name: init, image: busybox}]
          containers:
          - name: web
            image: nginx:1.27
            ports: [{containerPort: 80}]
            env:
            - {name: A, value: "1"}
            - name: B
              valueFrom: {configMapKeyRef: {name: conf, key: a}}
            envFrom:
            - configMapRef: {name: conf}
            - secretRef: {name: sec}
          - {name: side, image: "registry.example:5000/team/side@sha256:abc"}
          volumes:
          - {name: v, configMap: {name: conf}}
          - {name: s, secret: {secretName: sec}}
          - {name: p, projected: {sources: [{configMap: {name: conf}}, {secret: {name: sec}}]}}
          - {name: d, persistentVolumeClaim: {claimName: data}}
  more.yaml: |
    apiVersion: v1
    kind: Service
    metadata: {name: web}
    spec: {selector: {app: web}, ports: [{port: 80}]}
    ---
    apiVersion: v1
    kind: ServiceAccount
    metadata: {name: robot}
    ---
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
    ---
    apiVersion: rbac.authorization.k8s.io/v1
    kind: RoleBinding
    metadata: {name: read}
    roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: reader}
    subjects: [{kind: ServiceAccount, name: robot, namespace: default}]
    ---
    apiVersion: rbac.authorization.k8s.io/v1
    kind: Role
    metadata: {name: reader}
    rules: [{apiGroups: [""], resources: [pods], verbs: [get]}]
    ---
    apiVersion: autoscaling/v2
    kind: HorizontalPodAutoscaler
    metadata: {name: web}
    spec: {maxReplicas: 3, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}}
    ---
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web}
    spec:
      tls: [{hosts: [a.example], secretName: sec}]
      rules:
      - host: a.example
        http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}
  set.yaml: |
    apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: db}
    spec:
      serviceName: web
      selector: {matchLabels: {app: db}}
      template:
        metadata: {labels: {app: db}}
        spec: {containers: [{name: db, image: redis}]}
      volumeClaimTemplates:
      - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce]}}
    ---
    apiVersion: batch/v1
    kind: CronJob
    metadata: {name: tick}
    spec:
      schedule: "* * * * *"
      jobTemplate:
        spec:
          template:
            spec:
              restartPolicy: Never
              containers: [{name: c, image: busybox, envFrom: [{configMapRef: {name: conf}}]}]
    ---
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: pdb}
    spec: {minAvailable: 1, selector: {matchLabels: {app: db}}}
    ---
    apiVersion: networking.k8s.io/v1
    kind: NetworkPolicy
    metadata: {name: np}
    spec: {podSelector: {matchLabels: {app: db}}, ingress: [{from: [{podSelector: {matchLabels: {app: web}}}]}]}
    ---
    apiVersion: v1
    kind: Namespace
    metadata: {name: shop}
  base/kustomization.yaml: |
    resources: [web.yaml, more.yaml]
    configMapGenerator: [{name: conf, literals: [a=1, b=two]}]
    secretGenerator: [{name: sec, literals: [p=q]}]
  props.txt: "x=1\ny=2 3\n# no\n"
  text.txt: "one\ntwo\n"
cases:
  plain:
    kustomization.yaml: "resources: [web.yaml, more.yaml, set.yaml]"
  names:
    kustomization.yaml: |
      resources: [base, set.yaml]
      namePrefix: pre-
      nameSuffix: -suf
      namespace: shop
  labels:
    kustomization.yaml: |
      resources: [base, set.yaml]
      commonLabels: {k: v, app: other}
      commonAnnotations: {note: "7"}
  some labels:
    kustomization.yaml: |
      resources: [base, set.yaml]
      labels:
      - pairs: {a: b}
      - {pairs: {c: d}, includeSelectors: true}
      - {pairs: {e: f}, includeTemplates: true}
  images:
    kustomization.yaml: |
      resources: [base, set.yaml]
      images:
      - {name: nginx, newTag: "1.28"}
      - {name: busybox, newName: registry.example/busybox, newTag: v2}
      - {name: redis, digest: "sha256:123"}
      - {name: "registry.example:5000/team/side", newTag: v7}
      replicas: [{name: web, count: 5}, {name: db, count: 2}]
  generators:
    kustomization.yaml: |
      generatorOptions: {labels: {made: "yes"}, annotations: {note: m}}
      configMapGenerator:
      - {name: files, files: [text.txt, other=text.txt]}
      - {name: env, envs: [props.txt]}
      - {name: fixed, literals: ["a='quoted'", b="x=y"], options: {disableNameSuffixHash: true, immutable: true}}
      - {name: empty}
      secretGenerator:
      - {name: files, files: [text.txt], type: example.com/t}
      - {name: tls, literals: [a=b], namespace: other}
  merged generators:
    kustomization.yaml: |
      resources: [base]
      namePrefix: x-
      configMapGenerator:
      - {name: conf, behavior: merge, literals: [b=three, c=4]}
      secretGenerator:
      - {name: sec, behavior: replace, literals: [r=s]}
  patches:
    kustomization.yaml: |
      resources: [base]
      patches:
      - path: patch.yaml
      - target: {kind: Service}
        patch: |-
          - {op: replace, path: /spec/ports/0/port, value: 81}
          - {op: add, path: /metadata/labels, value: {new: "1"}}
      - target: {kind: Deployment, name: "w.*", labelSelector: tier=front}
        patch: |-
          apiVersion: apps/v1
          kind: Deployment
          metadata: {name: whatever}
          spec: {replicas: 9}
      - patch: |-
          apiVersion: v1
          kind: ServiceAccount
          metadata: {name: robot}
          $patch: delete
    patch.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web, annotations: {by: patch}}
      spec:
        template:
          spec:
            containers:
            - {name: new, image: busybox}
            - name: web
              env: [{name: C, value: "3"}, {name: A, value: "2"}, {name: B, $patch: delete}]
              resources: {limits: {memory: 64Mi}}
            volumes: [{name: extra, emptyDir: {}}]
  old patches:
    kustomization.yaml: |
      resources: [base]
      patchesStrategicMerge:
      - |-
        apiVersion: v1
        kind: Service
        metadata: {name: web}
        spec: {type: NodePort, ports: [{port: 80, nodePort: 30080}]}
      patchesJson6902:
      - target: {group: apps, version: v1, kind: Deployment, name: web}
        path: ops.json
    ops.json: '[{"op": "remove", "path": "/spec/template/spec/initContainers"}]'
  overlays:
    kustomization.yaml: "resources: [dev, prod]"
    dev/kustomization.yaml: |
      resources: [../base]
      namePrefix: dev-
      namespace: dev
      patches: [{patch: "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: 2}}"}]
    prod/kustomization.yaml: |
      resources: [../base]
      namePrefix: prod-
      namespace: prod
      configMapGenerator: [{name: conf, behavior: merge, literals: [a=9]}]
  components:
    kustomization.yaml: |
      resources: [base]
      components: [comp]
    comp/kustomization.yaml: |
      apiVersion: kustomize.config.k8s.io/v1alpha1
      kind: Component
      patches: [{patch: "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: 4}}"}]
      images: [{name: nginx, newTag: "9"}]
  replacements:
    kustomization.yaml: |
      resources: [base]
      replacements:
      - source: {kind: Service, name: web, fieldPath: "spec.ports.0.port"}
        targets:
        - select: {kind: Deployment, name: web}
          fieldPaths: ["spec.template.spec.containers.[name=web].env.[name=A].value"]
  fifo:
    kustomization.yaml: |
      resources: [more.yaml, set.yaml]
      sortOptions: {order: fifo}
  no such file:
    kustomization.yaml: "resources: [none.yaml]"
  no such field:
    kustomization.yaml: "resource: [web.yaml]"
  twice:
    kustomization.yaml: "resources: [web.yaml, web.yaml]"
  nothing to patch:
    kustomization.yaml: |
      resources: [web.yaml]
      patches: [{patch: "{apiVersion: apps/v1, kind: Deployment, metadata: {name: none}}"}]
  empty:
    kustomization.yaml: ""
  no kustomization: {}
