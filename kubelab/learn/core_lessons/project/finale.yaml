kind: Task
title: A bad day
minutes: 30
manifests: shop
continues: backend
text: |
  Customers request `http://$app:$service_port/stock` 20 times a second. On copies of your cluster, Check drains each node, releases a version of
  `$backend` that never answers, and cuts the power of each node. Change your files until no request fails,
  except in the first 90 seconds after a power cut.
start:
  apply: [client.yaml]
checks:
- that: the shop passes /stock on to pods with the label app=$backend
  after: |
    settle
    kubectl wait pods -n $namespace -l app=$backend --for=condition=Ready
  curl: http://$app:$service_port/stock
  from: app=client
  gives: 'Hostname: $backend-'
  report:
  - pods -n $namespace -l app=$backend
  - service $backend -n $namespace
  - service $app
  hint: >-
    Apply `shop/` with the files of the previous part. If the backend is not Ready, read `kubectl describe pod NAME -n $namespace`. Its probe needs port
    $backend_port and the path `/`, and its pods must keep the label `app: $backend`.
- that: no request fails while a node is drained
  story: Watch the drain
  # A node of the backend comes first, because its story has the most to show.
  each: &nodes $(kubectl get pods -n $namespace -l app=$backend -o jsonpath={.items[0].spec.nodeName}) node-1 node-2 node-3
  after: |
    settle
    load http://$app:$service_port/stock 20
    skip 2s
    kubectl drain $each --ignore-daemonsets --delete-emptydir-data --force --timeout=2m
    skip 20s
  failed_requests: 0%
  hint: >-
    The backend needs at least 2 replicas, on different nodes, and a `readinessProbe`. The containers of both Deployments must also wait before they
    stop: beside `image`, add `lifecycle`, then `preStop`, then `sleep` with `seconds: 5`. A PodDisruptionBudget must leave room to evict one pod.
- that: no request fails during a broken release of $backend
  story: Watch the release
  after: |
    settle
    load http://$app:$service_port/stock 20
    skip 2s
    kubectl set image deployment/$backend -n $namespace '*=httpd:2.4'
    skip 1m
  failed_requests: 0%
  hint: >-
    A release waits for a new pod only if the backend has a `readinessProbe`, with an `httpGet` on port $backend_port. Keep the `strategy` type
    `RollingUpdate`, with a `maxUnavailable` below the number of replicas.
- that: 90 seconds after a power cut, no more requests fail
  story: Watch the power cut
  each: *nodes
  after: |
    settle
    load http://$app:$service_port/stock 20
    skip 2s
    stop_node $each
    skip 110s
  failed_requests: 0%
  last: 20s
  hint: >-
    One node must never hold all pods of a Deployment. Give the backend at least 2 replicas, and `topologySpreadConstraints` like the shop's, but with
    `app: $backend` in the `labelSelector`. Look with `kubectl get pods -n $namespace -o wide`.
- that: the backend has no `exec` hook or probe, which the real whoami image cannot run
  kubectl: >-
    get deployment $backend -n $namespace
    -o jsonpath='{range .spec.template.spec.containers[*]}{.lifecycle.preStop.exec}{.readinessProbe.exec}{.livenessProbe.exec}{.startupProbe.exec}{end}'
  count: 0
  report: deployment $backend -n $namespace {.spec.template.spec.containers[*]..exec.command}
  hint: >-
    The real whoami image has no shell or `sleep` program. In the backend's `preStop`, replace `exec` with `sleep`, and `seconds: 5` below it. In a
    probe, replace it with `httpGet`.
- that: only the backend answers /stock
  after: |
    settle
    kubectl delete deployment $backend -n $namespace
    skip 1m
  kubectl: exec deployment/$app -- curl -sS -m 5 http://localhost:$port/stock
  lacks: Hostname
  hint: >-
    The shop must pass `/stock` on, and not answer it by itself. Leave only a `proxy_pass` to `$backend.$namespace` in that location, and remove any
    other copy of whoami. Then apply the files, and restart the shop's pods.
- that: the files in shop/ build all this on a new cluster
  rebuild: shop
  hint: >-
    A new cluster gets only what is in `shop/`, so write every change that you made with a command into a file there, and apply it. For example,
    `kubectl scale` does not change `replicas` in `shop/backend.yaml`.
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
