kind: Task
title: A Secret and probes
minutes: 25
manifests: shop
continues: spread
vary:
  secret: [payments, billing, checkout, cashier, bank]
  key: [token, api-key, password, access-key]
text: |
  In a new file in `shop/`, write a Secret named `$secret`, with any made-up value under the key `$key`. Give that value to the
  containers of `$app` as the variable `PAYMENT_KEY`. Then add two probes on port $port. A pod must not be Ready while `/ready` fails,
  and its container must be restarted only if `/` stops answering.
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
- that: PAYMENT_KEY comes from the key $key of the Secret $secret, even if the Secret is replaced and has only that key
  after: |
    kubectl delete secret $secret
    kubectl create secret generic $secret --from-literal=$key=rotated
    kubectl delete pods -l app=$app
    settle
  kubectl: exec deployment/$app -- sh -c 'echo PAYMENT_KEY=$PAYMENT_KEY'
  says: PAYMENT_KEY=rotated
- that: a pod whose /ready fails stops being Ready, and no pod is restarted
  after: |
    settle
    kubectl exec $(kubectl get pods -l app=$app -o jsonpath={.items[0].metadata.name}) -- rm /usr/share/nginx/html/index.html
    skip 2m
  kubectl: >-
    get pods -l app=$app -o go-template='pods that are{{range $i, $pod := .items}}{{if $i}},{{end}}{{range .status.containerStatuses}}
    {{if .restartCount}}restarted{{else if .ready}}Ready{{else}}not Ready{{end}}{{end}}{{end}}
    {{- with index (index .items 0).spec.containers 0}}, with
    {{with .readinessProbe}}a readiness probe{{with .httpGet}} for {{.path}}{{end}}{{else}}no readiness probe{{end}} and
    {{with .livenessProbe}}a liveness probe{{with .httpGet}} for {{.path}} on port {{.port}}{{end}}{{else}}no liveness probe{{end}}{{end}}'
  matches: ^pods that are not Ready(, Ready)+, with
- that: a container that does not answer on port $port is restarted within 6 minutes
  after: |
    kubectl set image deployment/$app '*=httpd:2.4'
    skip 6m
  kubectl: >-
    get pods -l app=$app -o go-template='{{$probed := false}}{{range .items}}{{range .spec.containers}}{{if .livenessProbe}}{{$probed = true}}{{end}}{{end}}{{end}}
    {{- if $probed}}these restart counts:{{range .items}}{{range .status.containerStatuses}} {{.restartCount}}{{end}}{{end}}{{else}}no liveness probe{{end}}'
  matches: '[1-9]'
- that: the files in shop/ build all this on a new cluster
  rebuild: shop
hints:
- '`kubectl create secret generic --help` has examples. With `--dry-run=client -o yaml`, that command prints a manifest.'
- The variable and both probes belong to the container. See `kubectl explain pod.spec.containers.env.valueFrom.secretKeyRef`.
- A probe with the wrong port always fails. `kubectl get events` shows the address that the kubelet tried.
solution_files:
  config.yaml: shop/config.yaml
  deployment.yaml: solutions/deployment-probes.yaml
  secret.yaml: solutions/secret.yaml
