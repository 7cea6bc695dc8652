kind: Task
title: A backend
minutes: 30
manifests: shop
continues: service
vary:
  backend: [stock, inventory, shelves, supply, catalog]
  namespace: [warehouse, depot, logistics, storeroom, cellar]
  backend_port: [2001, 3030, 5050, 6060, 7000, 9000]
text: |
  In `shop/backend.yaml`, write a namespace `$namespace` with a Deployment and a Service, both named `$backend`. One pod, with the label `app: $backend`,
  runs `traefik/whoami:v1.10`. Set its variable `WHOAMI_PORT_NUMBER` to make it listen on port $backend_port, and give the Service port 80.
  Then change `shop/config.yaml`, so that `http://$app:$service_port/stock` is answered by the backend, which the shop finds by name.
start:
  apply: [client.yaml]
checks:
- that: the Service $backend in the namespace $namespace has a ClusterIP and port 80
  kubectl: get service $backend -n $namespace -o jsonpath='{.spec.clusterIP}, {.spec.ports[*].port}'
  matches: ' 80\b'
  lacks: ^None,
  report: service $backend -n $namespace {CLUSTER-IP} {PORT(S)}
  hint: >-
    In `shop/backend.yaml`, the Namespace `$namespace` comes first, with `---` between the objects. The Deployment and the Service need `name:
    $backend` and `namespace: $namespace` in their `metadata`. The Service has `port: 80`, and no `clusterIP: None`. Then apply `shop/`.
- that: it selects the backend, and forwards to port $backend_port
  after: settle
  kubectl: >-
    get endpointslices -n $namespace -l kubernetes.io/service-name=$backend
    -o go-template='{{range .items}}{{if .endpoints}}{{len .endpoints}}:{{range .ports}} {{.port}}{{end}}{{end}},{{end}}'
  matches: '^[0-9]+:.* $backend_port\b'
  report:
  - deployment $backend -n $namespace
  - service $backend -n $namespace
  - service $backend -n $namespace {.spec.selector} {.spec.ports[*].targetPort}
  hint: >-
    The Service needs the `selector` `app: $backend`, and `targetPort: $backend_port`. It finds only Ready pods of its own namespace, so the
    Deployment needs `namespace: $namespace` too. Look with `kubectl get pods -n $namespace --show-labels`.
- that: the backend has the label app=$backend, and listens on port $backend_port
  after: kubectl wait pods -n $namespace -l app=$backend --for=condition=Ready
  curl: http://$backend.$namespace/
  from: app=client
  gives: 'Hostname: $backend-'
  report:
  - deployment $backend -n $namespace
  - pods -n $namespace -l app=$backend
  hint: >-
    `containerPort` does not make an app listen. Beside the `image` `traefik/whoami:v1.10`, add `env`, with `name: WHOAMI_PORT_NUMBER` and `value:
    "$backend_port"`, in quotes. The pod's label must be `app: $backend`.
- that: nginx can start with the present configuration
  after: |
    kubectl delete pods -l app=$app
    skip 20s
  kubectl: logs deployment/$app
  lacks: emerg
  report: pods -l app=$app
  hint: >-
    nginx refuses to start if a line of `shop/config.yaml` lacks its semicolon, or names a host that does not exist. From another namespace, the
    backend is `http://$backend.$namespace`. Correct the line, apply it, and type `kubectl rollout restart deployment $app`.
- that: the shop has restarted, and passes /stock on to port 80 of $backend
  after: settle
  curl: http://$app:$service_port/stock
  from: app=client
  gives: 'Hostname: $backend-'
  times: 8
  report: pods -l app=$app
  hint: >-
    In `shop/config.yaml`, replace the `return` line of `/stock` with `proxy_pass http://$backend.$namespace;`, which uses the Service's port, 80.
    nginx reads the file only when it starts, so apply it, and type `kubectl rollout restart deployment $app`.
- that: new pods find the backend by name, even at another ClusterIP
  after: |
    kubectl delete service $backend -n $namespace
    kubectl expose deployment $backend -n $namespace --port=80 --target-port=$backend_port
    kubectl delete pods -l app=$app
    settle
  kubectl: >-
    exec deployment/$app -- curl -sS -m 5 http://localhost:$port/stock
  matches: 'Hostname: $backend-'
  report:
  - deployment $backend -n $namespace
  - pods -l app=$app
  hint: >-
    An IP address changes with its Service or pod. In `proxy_pass`, write the name `$backend.$namespace` instead. Apply the file, and type `kubectl
    rollout restart deployment $app`.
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
    A new cluster gets only what is in `shop/`, so write every change that you made with a command into a file there, and apply it. The Namespace must
    come first in `shop/backend.yaml`, even if you have created it with a command.
hints:
- The Namespace comes first in the file, and both other objects name it in their `metadata`. A variable's value is a string, so a number needs quotes.
- A short name is looked up in the namespace of the pod that asks. Try names with `kubectl exec deploy/client -- curl -sS http://NAME/`.
- A changed ConfigMap does not restart any pod. See `kubectl rollout --help`.
solution_files:
  backend.yaml: solutions/backend.yaml
  config.yaml: solutions/config.yaml
  deployment.yaml: solutions/deployment-probes.yaml
  secret.yaml: solutions/secret.yaml
  service.yaml: solutions/service.yaml
