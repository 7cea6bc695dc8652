kind: Task
title: A bad day
minutes: 30
manifests: shop
continues: backend
text: |
  Customers request `http://$app:$service_port/stock` 20 times a second. On three forks, Check drains a node of `$backend`, releases a version of
  `$backend` that never answers, and cuts the power of one of its nodes. Change your files until no request fails,
  except in the first 90 seconds after the power cut.
start:
  apply: [client.yaml]
checks:
- that: the shop passes /stock on to the backend, whose pods have the label app=$backend
  after: |
    settle
    kubectl wait pods -n $namespace -l app=$backend --for=condition=Ready
  curl: http://$app:$service_port/stock
  from: app=client
  gives: 'Hostname: $backend-'
- that: a node can be drained without a failed request, not even one to a pod of $app or $backend that has just stopped
  story: Watch the drain
  after: |
    settle
    load http://$app:$service_port/stock 20
    skip 2s
    kubectl drain $(kubectl get pods -n $namespace -l app=$backend -o jsonpath={.items[0].spec.nodeName}) --ignore-daemonsets --delete-emptydir-data --force --timeout=2m
    skip 20s
  failed_requests: 0%
- that: no request fails during a broken release of $backend
  story: Watch the release
  after: |
    settle
    load http://$app:$service_port/stock 20
    skip 2s
    kubectl set image deployment/$backend -n $namespace '*=httpd:2.4'
    skip 1m
  failed_requests: 0%
- that: 90 seconds after a power cut, no more requests fail
  story: Watch the power cut
  after: |
    settle
    load http://$app:$service_port/stock 20
    skip 2s
    stop_node $(kubectl get pods -n $namespace -l app=$backend -o jsonpath={.items[0].spec.nodeName})
    skip 110s
  failed_requests: 0%
  last: 20s
- that: the backend needs no `sleep`, `curl` or shell, which the real image of whoami lacks
  kubectl: >-
    get deployment $backend -n $namespace -o go-template='{{range .spec.template.spec.containers}}
    {{- with .lifecycle}}{{with .preStop}}{{if .exec}}a hook with `exec` (use `preStop.sleep.seconds`) {{end}}{{end}}{{end}}
    {{- with .readinessProbe}}{{if .exec}}a readiness probe with `exec` (use `httpGet`) {{end}}{{end}}
    {{- with .livenessProbe}}{{if .exec}}a liveness probe with `exec` (use `httpGet`) {{end}}{{end}}
    {{- with .startupProbe}}{{if .exec}}a startup probe with `exec` (use `httpGet`){{end}}{{end}}{{end}}'
  count: 0
- that: only the backend answers /stock
  after: |
    settle
    kubectl delete deployment $backend -n $namespace
    skip 1m
  kubectl: exec deployment/$app -- curl -sS -m 5 http://localhost:$port/stock
  lacks: Hostname
- that: the files in shop/ build all this on a new cluster
  rebuild: shop
hints:
- In each story, find the step at which the Service $backend loses its last working endpoint.
- How does a Deployment know that a new pod works, before it removes an old one?
- What did you give the shop's own pods in parts 3 and 4?
- If the drain loses only a few requests, a pod has stopped before every node knew. The drained node has pods of both Deployments.
solution_files:
  backend.yaml: solutions/backend-finale.yaml
  config.yaml: solutions/config.yaml
  deployment.yaml: solutions/deployment-finale.yaml
  secret.yaml: solutions/secret.yaml
  service.yaml: solutions/service.yaml
