kind: Task
title: A Service
minutes: 15
manifests: shop
continues: probes
vary:
  service_port: [81, 88, 800, 880, 8001, 8888]
text: |
  In a new file in `shop/`, write a Service through which other pods reach all $replicas pods of the shop at `http://$app:$service_port/`.
  Try it with `kubectl exec deploy/client -- curl -sS http://$app:$service_port/`.
start:
  apply: [client.yaml]
checks:
- that: the Service $app has a ClusterIP and port $service_port
  kubectl: get service $app -o jsonpath='{.spec.clusterIP}, {.spec.ports[*].port}'
  matches: ' $service_port\b'
  lacks: ^None,
  report: service $app {CLUSTER-IP} {PORT(S)}
  hint: >-
    The URL gives the Service its name, `$app`, and its `port`, $service_port. Its `targetPort` is $port, where nginx listens. Write it in a `.yaml`
    file in `shop/`, without `clusterIP: None`, and apply the folder.
- that: it selects the $replicas pods of the shop, and forwards to port $port
  after: settle
  kubectl: >-
    get endpointslices -l kubernetes.io/service-name=$app
    -o go-template='{{range .items}}{{if .endpoints}}{{len .endpoints}}:{{range .ports}} {{.port}}{{end}}{{end}},{{end}}'
  matches: '^$replicas:.* $port\b'
  report:
  - service $app
  - service $app {.spec.selector} {.spec.ports[*].targetPort}
  - deployment $app {.status.readyReplicas} {.spec.template.spec.containers[*].ports}
  hint: >-
    The Service's `selector` needs `app: $app`, without `matchLabels`, and its `targetPort` must be $port. Without a `targetPort`, it forwards to
    $service_port. If both are right, check that `kubectl get pods` shows $replicas Ready pods of the shop.
- that: the client reaches the shop, even after its pods are replaced
  after: |
    kubectl delete pods -l app=$app
    settle
  curl: http://$app:$service_port/
  from: app=client
  gives: Welcome to the $app shop
  times: 8
  report: pods -l app=$app
  hint: >-
    The Service must find new pods too, so select only `app: $app`, and no label such as `pod-template-hash`. Its port $service_port needs the
    protocol TCP, and the `targetPort` $port.
- that: the files in shop/ build all this on a new cluster
  rebuild: shop
  hint: >-
    A new cluster gets only what is in `shop/`, so write every change that you made with a command into a file there, and apply it. The Service needs
    a `.yaml` file too. With `--dry-run=client -o yaml`, `kubectl expose` prints its manifest.
hints:
- The URL gives you the Service's name and its `port`. On which port does nginx listen?
- Unlike a Deployment's selector, a Service's selector has no `matchLabels`.
- Compare the endpoints in `kubectl describe service $app` with `kubectl get pods -o wide --show-labels`.
solution_files:
  config.yaml: shop/config.yaml
  deployment.yaml: solutions/deployment-probes.yaml
  secret.yaml: solutions/secret.yaml
  service.yaml: solutions/service.yaml
