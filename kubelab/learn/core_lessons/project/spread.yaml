kind: Task
title: Requests and spreading
minutes: 20
manifests: shop
continues: deployment
vary:
  replicas: [4, 5]
  cpu: [150m, 200m, 250m, 300m, 350m, 400m]
  memory: [64Mi, 96Mi, 128Mi, 160Mi, 192Mi, 256Mi]
text: |
  Grow `$app` to $replicas replicas, each of which requests `$cpu` of CPU and `$memory` of memory. Make the scheduler spread
  them evenly over the nodes, even if a new pod has to wait for a node to come back.
start:
  apply: [client.yaml]
checks:
- that: every pod with the label app=$app is Ready
  after: settle
  kubectl: >-
    get pods -l app=$app -o go-template='{{$found := false}}{{range $pod := .items}}{{if not $found}}
    {{- range .status.containerStatuses}}{{if not .ready}}{{$found = true}}{{$pod.metadata.name}}
    {{with .state.waiting}}in {{.reason}}{{with .message}} ({{.}}){{end}}
    {{- else}}not Ready{{with (index $pod.spec.containers 0).readinessProbe}}{{with .httpGet}}
    (its readiness probe asks for {{.path}} on port {{.port}}{{range (index $pod.spec.containers 0).ports}},
    and the container declares port {{.containerPort}} {{with .name}}as {{.}}{{else}}without a name{{end}}{{end}}){{end}}{{end}}{{end}}{{end}}
    {{- else}}{{$found = true}}a Pending pod{{range .status.conditions}}{{with .message}} ({{.}}){{end}}{{end}}{{end}}{{end}}{{else}}no such pod{{end}}'
  count: 0
- that: the Deployment $app has $replicas Ready pods of its latest version
  after: settle
  kubectl: >-
    get deployment $app -o go-template='{{.spec.replicas}} replicas wanted, {{or .status.replicas 0}} created,
    {{or .status.updatedReplicas 0}} up to date and {{or .status.readyReplicas 0}} Ready'
  says: $replicas replicas wanted, $replicas created, $replicas up to date and $replicas Ready
- that: each pod requests $cpu of CPU and $memory of memory
  kubectl: >-
    get deployment $app -o go-template='{{with (index .spec.template.spec.containers 0).resources}}{{with or .requests .limits -}}
    requests for {{or .cpu "no"}} CPU and {{or .memory "no"}} memory{{end}}{{else}}no requests{{end}}'
  says: requests for $cpu CPU and $memory memory
- that: pods that are replaced while two nodes are cordoned wait for them, because a rule spreads all pods with the label app=$app
  after: |
    settle
    kubectl cordon node-2 node-3
    kubectl scale deployment $app --replicas=0
    skip 1m
    kubectl scale deployment $app --replicas=$replicas
    skip 20s
    kubectl uncordon node-2 node-3
    skip 1m
  kubectl: >-
    get pods -l app=$app --sort-by=.spec.nodeName -o go-template='pods on{{range .items}} {{or .spec.nodeName "(Pending)"}}{{else}} no node{{end}}
    {{- range $i, $pod := .items}}{{if not $i}}{{range .spec.topologySpreadConstraints}}, and a {{.whenUnsatisfiable}} constraint on {{.topologyKey}}
    {{- with .labelSelector}}{{with .matchLabels}} that counts pods with{{range $k, $v := .}} {{$k}}={{$v}}{{end}}{{end}}
    {{- else}} without a labelSelector{{end}} (maxSkew {{.maxSkew}}){{else}}, and no spread constraint{{end}}{{end}}{{end}}'
  matches: ^pods on( node-1){1,2}( node-2){1,2}( node-3){1,2},
- that: the files in shop/ build all this on a new cluster
  rebuild: shop
hints:
- Requests belong to the container, beside `image`. The constraint belongs to the pod, beside `containers`.
- Type `kubectl get nodes --show-labels`. Which label has a different value on every node?
- The constraint counts only the pods that its selector matches. Also read `kubectl explain pod.spec.topologySpreadConstraints.whenUnsatisfiable`.
solution_files:
  config.yaml: shop/config.yaml
  deployment.yaml: solutions/deployment-spread.yaml
