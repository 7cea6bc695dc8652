kind: Task
title: A Deployment
minutes: 20
manifests: shop
continues: pod
text: |
  Complete `shop/deployment.yaml`, so that a Deployment named `$app` keeps 2 copies of your pod running, with the same label.
  `cat shop/pod.yaml` shows the lines to copy. Then get rid of the single pod, both in the cluster and in `shop/`.
files: [shop/deployment.yaml]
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
- that: the Deployment $app has 2 Ready pods of its latest version
  after: settle
  kubectl: >-
    get deployment $app -o go-template='{{.spec.replicas}} replicas wanted, {{or .status.replicas 0}} created,
    {{or .status.updatedReplicas 0}} up to date and {{or .status.readyReplicas 0}} Ready'
  says: 2 replicas wanted, 2 created, 2 up to date and 2 Ready
- that: deleted pods are replaced by new ones that mount the ConfigMap, and so serve the shop on port $port
  after: |
    kubectl delete pods -l app=$app
    skip 1m
  curl: http://localhost:$port/
  from: app=$app
  gives: Welcome to the $app shop
- that: the single pod is gone
  kubectl: get pods -o go-template='{{range .items}}{{if eq .metadata.name "$app"}}the pod $app, which no Deployment manages{{end}}{{end}}'
  count: 0
- that: the files in shop/ build all this on a new cluster
  rebuild: shop
hints:
- The selector and the template need the same label. Everything under the pod's `spec` moves four spaces to the right.
- Without its volume and its volume mount, nginx does not get your configuration, and listens on port 80.
- Removing a file with `rm` does not delete its object, and deleting an object does not remove its file.
solution_files:
  config.yaml: shop/config.yaml
  deployment.yaml: solutions/deployment.yaml
