# Commands that test_real_kubectl.py runs in order, and the files that they read.
files:
  pod.yaml: |
    apiVersion: v1
    kind: Pod
    metadata: {name: idle, labels: {app: idle}, annotations: {note: x}}
    spec:
      nodeSelector: {disk: none}
      initContainers: [{name: init, image: busybox}]
      containers:
      - name: idle
        image: nginx
        args: [a]
        securityContext: {runAsUser: 5}
        livenessProbe: {tcpSocket: {port: 80}}
        volumeMounts: [{name: v, mountPath: /v}]
      volumes: [{name: v, emptyDir: {}}]
  bare.yaml: |
    ---
    {apiVersion: v1, kind: Pod, metadata: {name: bare}, spec: {containers: [{name: c, image: nginx}]}}
  s1.yaml: |
    ---
    {apiVersion: v1, kind: Secret, metadata: {name: s}, data: {same: YQ==, token: YQ==, gone: YQ==}}
  s2.yaml: |
    ---
    {apiVersion: v1, kind: Secret, metadata: {name: s}, data: {same: YQ==, token: Yg==, new: YQ==}}
  cm.yaml: |
    ---
    {apiVersion: v1, kind: ConfigMap, metadata: {name: c}, data: {text: "one\n  two \"q\"\n\n\tthree\n", b: "x\ny", k: "1"}}
  types.yaml: |
    ---
    {apiVersion: v1, kind: ConfigMap, metadata: {name: t}, immutable: 3, data: {z: 1}}
  custom.json: '{"workingDir": "/srv", "env": [{"name": "A", "value": "1"}]}'
  forbidden.json: '{"image": "x"}'
  lower.yaml: |
    ---
    {apiVersion: v1, kind: service, metadata: {name: low}, spec: {ports: [{port: 80}]}}
  dns.yaml: |
    ---
    {apiVersion: v1, kind: Service, metadata: {name: dns}, spec: {selector: {a: b}, ports: [{name: t, port: 5353}, {name: u, port: 5353, protocol: UDP}, {name: m, port: 54, protocol: UDP}]}}
  chat1.yaml: |
    ---
    {apiVersion: v1, kind: Service, metadata: {name: chat}, spec: {ports: [{name: tcp, protocol: TCP, port: 7000}]}}
  chat2.yaml: |
    ---
    {apiVersion: v1, kind: Service, metadata: {name: chat}, spec: {ports: [{name: tcp, protocol: TCP, port: 7000}, {name: udp, protocol: UDP, port: 7000}]}}
  d1.yaml: |
    ---
    {apiVersion: apps/v1, kind: Deployment, metadata: {name: api}, spec: {replicas: 0, selector: {matchLabels: {a: api}}, template: {metadata: {labels: {a: api}}, spec: {containers: [{name: c, image: nginx}, {name: d, image: nginx}]}}}}
  d2.yaml: |
    ---
    {apiVersion: apps/v1, kind: Deployment, metadata: {name: api}, spec: {replicas: 0, selector: {matchLabels: {a: api}}, template: {metadata: {labels: {a: api}}, spec: {containers: [{image: httpd}]}}}}
  ds.yaml: |
    ---
    {apiVersion: apps/v1, kind: DaemonSet, metadata: {name: ds}, spec: {selector: {matchLabels: {a: ds}}, template: {metadata: {labels: {a: ds}}, spec: {nodeSelector: {a: b}, containers: [{name: c, image: nginx}]}}}}
  crd.yaml: |
    ---
    {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: owls.zoo.io}, spec: {group: zoo.io, scope: Namespaced, names: {kind: Owl, plural: owls}, versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {age: {type: integer}}}}}, {name: v2, served: true, storage: false, schema: {openAPIV3Schema: {type: object, properties: {age: {type: string}}}}}]}}
  pvc.yaml: |
    ---
    {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: p}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1500M}}}}
  k1/kustomization.yaml: '{components: [outer], configMapGenerator: [{name: top, literals: [a=1]}]}'
  k1/outer/kustomization.yaml: '{kind: Component, components: [inner], labels: [{pairs: {stage: test}}]}'
  k1/outer/inner/kustomization.yaml: '{kind: Component, configMapGenerator: [{name: deep, literals: [b=2]}]}'
  k2/kustomization.yaml: |
    configMapGenerator: [{name: sign, literals: [text=closed, url=a/b/c]}]
    replacements:
    - sourceValue: open
      targets:
      - {select: {kind: ConfigMap}, fieldPaths: [data.text]}
      - {select: {kind: ConfigMap}, fieldPaths: [data.url], options: {delimiter: /, index: 1}}
      - {select: {kind: ConfigMap}, fieldPaths: ["metadata.annotations.[a.io/b]"], options: {create: true}}
    - path: more.yaml
  k2/more.yaml: '{source: {kind: ConfigMap, fieldPath: data.url, options: {delimiter: /, index: 2}}, targets: [{select: {name: sign}, fieldPaths: [data.last], options: {create: true}}]}'
  k3/kustomization.yaml: '{resources: [d.yaml], transformers: [t.yaml]}'
  k3/d.yaml: |
    ---
    {apiVersion: apps/v1, kind: Deployment, metadata: {name: api}, spec: {template: {spec: {containers: [{name: c, image: nginx}]}}}}
  k3/t.yaml: |
    ---
    {apiVersion: builtin, kind: LabelTransformer, metadata: {name: a}, labels: {stage: test}, fieldSpecs: [{path: metadata/labels, create: true}, {kind: Job, path: spec/x, create: true}]}
    ---
    {apiVersion: builtin, kind: AnnotationsTransformer, metadata: {name: b}, annotations: {a: b}, fieldSpecs: [{path: spec/template/metadata/annotations, create: true}]}
    ---
    {apiVersion: builtin, kind: PrefixSuffixTransformer, metadata: {name: c}, prefix: p-, suffix: -s, fieldSpecs: [{path: metadata/name}]}
    ---
    {apiVersion: builtin, kind: ImageTagTransformer, metadata: {name: d}, imageTag: {name: nginx, newTag: v2}}
    ---
    {apiVersion: builtin, kind: PatchTransformer, metadata: {name: e}, target: {kind: Deployment}, patch: '[{"op": "add", "path": "/spec/replicas", "value": 2}]'}
  k4/kustomization.yaml: '{configMapGenerator: [{name: a}], replacements: [{targets: [{select: {kind: ConfigMap}}]}]}'
  k5/kustomization.yaml: '{configMapGenerator: [{name: a}], replacements: [{sourceValue: x, targets: [{select: {kind: ConfigMap}, fieldPaths: [data.no]}]}]}'
  k6/kustomization.yaml: '{resources: [../k1/outer]}'
  k7/kustomization.yaml: '{components: [../k2]}'
commands: |
  apply -f pod.yaml -f cm.yaml -f s1.yaml -f dns.yaml -f chat1.yaml -f d1.yaml -f ds.yaml -f crd.yaml
  apply -f pod.yaml
  get pods -l x=y -o jsonpath={.items[0].metadata.name}
  get pods -l x=y -o jsonpath={.items[0:2]}
  get pods -l x=y -o jsonpath={.items[*].a}
  get pod idle -o jsonpath={.metadata.name[3]}
  get pod idle -o jsonpath={.spec.containers[-2]}
  get pod idle -o jsonpath={.spec.nothing[2]}
  get pod idle -o jsonpath={.spec.containers[0:1:0]}
  get pod idle -o jsonpath={.zzz} --allow-missing-template-keys=false
  get pod idle -o 'jsonpath={.spec.containers[?(@.name=~"i")].name}'
  get pod idle -o 'jsonpath={.spec.containers[?(@.name="idle")].name}'
  get pod idle -o 'jsonpath={.spec.containers[?(@.name==1)].name}'
  get pod idle -o 'jsonpath={.spec.containers[?(@.name==idle)].name}'
  get pod idle -o 'jsonpath={range .spec.containers[*]}{.name}'
  get pod idle -o 'jsonpath={metadata.name}'
  get pod idle -o custom-columns=A:.spec.containers[3].name
  get cm -o name --sort-by=.data.zzz
  get cm c -o jsonpath={.data} --context=none
  create cm v --validate=sometimes
  create -f cm.yaml --dry-run=client -o kyaml
  create -f types.yaml
  diff -f s2.yaml
  diff -f s2.yaml --show-secrets
  debug idle --copy-to=c1 -c idle --profile=general -- bash
  debug idle --copy-to=c2 -c x --image=alpine --profile=restricted --keep-labels --keep-init-containers=false --custom=custom.json
  debug idle --copy-to=c3 --set-image=*=httpd
  debug idle --copy-to=c4 -c idle --image=alpine --profile=legacy --env=A=1,B=2 --share-processes=false
  debug idle --copy-to=c5 -c idle --image=alpine --profile=netadmin --keep-liveness
  debug idle --copy-to=c6 -c idle --image=alpine --profile=baseline
  debug idle --copy-to=c7 -c idle --image=alpine --profile=sysadmin
  debug idle --copy-to=c8 -- sh
  debug idle --copy-to=c8 -c zz -- sh
  get pod c1 c2 c3 c5 c6 c7 -o 'jsonpath={range .items[*]}{.metadata.labels} {.metadata.annotations.note} {.spec.shareProcessNamespace} {.spec.initContainers[*].name}{range .spec.containers[*]} {.image} {.command} {.args} {.env} {.workingDir} {.securityContext} {.livenessProbe.tcpSocket}{end}{"\n"}{end}'
  get pod c4 -o 'jsonpath={.metadata.labels} {.spec.shareProcessNamespace} {.spec.containers[0].env[?(@.name=="B")]}'
  debug idle --image=ALPINE
  debug idle --image=alpine --custom=forbidden.json
  debug idle --image=alpine --custom=none.json
  debug idle --image=alpine --image-pull-policy=x
  debug idle --image=alpine -c e --custom=custom.json
  debug idle --image=alpine -c e
  debug idle --image=busybox -c e
  get pod idle -o 'jsonpath={.metadata.labels} {.spec.ephemeralContainers}'
  expose svc dns --name=dns2 --dry-run=client -o jsonpath={.spec.ports}
  expose svc dns --name=dns2 --port=54 --dry-run=client -o jsonpath={.spec.ports}
  expose svc dns --name=dns2 --protocol=SCTP --load-balancer-ip=1.2.3.4 --type=LoadBalancer --dry-run=client -o jsonpath={.spec}
  expose -f bare.yaml
  expose deploy api --cluster-ip=None --dry-run=client -o jsonpath={.spec}
  apply -f lower.yaml
  apply -f cm.yaml --as=nobody
  apply -f d2.yaml
  apply -f chat2.yaml
  get svc chat -o jsonpath={.spec.ports}
  apply -f cm.yaml --server-side --dry-run=server
  wait deploy/api --for=jsonpath={.spec.template}=1 --timeout=1s
  wait deploy/api --for=jsonpath={.spec.template.spec.containers[*].name}=c --timeout=1s
  wait deploy/api --for=jsonpath={.spec.template} --timeout=1s
  explain jobs.batch.spec.suspend
  explain owls.age --api-version=zoo.io/v1
  explain cm --recursive --max-depth=2
  explain cm --max-depth=2
  explain cm --recursive --max-depth=-1
  set image deploy/api ds/ds c=httpd
  rollout status deploy/api
  rollout undo deploy/api --dry-run=client
  rollout undo ds/ds --dry-run=client
  rollout history deploy api -o name
  exec idle -c idle -- ls
  cp idle:/a b -c idle
  create quota q --hard=requests.storage=2Gi
  create -f pvc.yaml
  set image --local -f dns.yaml -f d1.yaml zz=a
  create role r --verb=get --resource=deployments.app --dry-run=client -o jsonpath={.rules}
  get deployments.app -o name
  delete cm -l a=none --cascade=false
  describe quota q
  alpha
  delete deploy,rs --all -o name --wait=false --dry-run=client
  apply -f cm.yaml --server-side --dry-run=client
  apply -f cm.yaml --force-conflicts
  apply -f cm.yaml --force --server-side
  apply -f cm.yaml --force --dry-run=server
  wait deploy/api --for=jsonpath={.spec.template.spec.containers[5].name}=c --timeout=1s
  get pod idle -o jsonpath={.metadata.labels[*]}
  get pod idle -o jsonpath={.metadata.labels.*}{.spec.containers[-1].name}{.spec.containers[0:].name}
  get svc dns -o 'jsonpath={.spec.ports[?(@.port>54)].name}{.spec.ports[?(@.nodePort)].name}{.spec.ports[2:1]}'
  get svc dns -o 'jsonpath={.spec.ports[?(@.name[0]=="t")].name}'
  get svc dns -o 'jsonpath={.spec.selector[?(@.a=="b")]}'
  get cm c -o name --sort-by=.data.zzz
  patch cm c -p '{"data":{"k":"1"}}'
  patch -f cm.yaml --local -p '{"data":{"k":"2"}}'
  run up --image=busybox -- sleep 3600
  wait pod/up --for=condition=Ready
  cp up:/missing out
  kustomize k1
  kustomize k2
  kustomize k3
  kustomize k4
  kustomize k5
  kustomize k6
  kustomize k7
