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
- that: every pod with the label app=$app is Ready, without restarts
  after: settle
  kubectl: get pods -l app=$app -o jsonpath='{range .items[*]}{.status.containerStatuses[*].ready} {.status.containerStatuses[*].restartCount},{end}'
  matches: ^((true )+0( 0)*,)+$
  report:
  - pods -l app=$app
  - pods -l app=$app {READY} {STATUS} {RESTARTS}
  hint: >-
    Read the STATUS in `kubectl get pods`, and the events at the end of `kubectl describe pod NAME`. Both probes need port $port, with the path
    `/ready` for readiness and `/` for liveness. The `secretKeyRef` needs `name: $secret` and `key: $key`, and an applied Secret in `shop/` must have
    both.
- that: PAYMENT_KEY follows the key $key of the Secret $secret
  after: |
    kubectl delete secret $secret
    kubectl create secret generic $secret --from-literal=$key=rotated
    kubectl delete pods -l app=$app
    settle
  kubectl: exec deployment/$app -- sh -c 'echo PAYMENT_KEY=$PAYMENT_KEY'
  says: PAYMENT_KEY=rotated
  report:
  - secret $secret
  - pods -l app=$app
  - deployment $app {.spec.template.spec.containers[*].env}
  hint: >-
    In a file in `shop/`, write a Secret named `$secret`, with the key `$key` under `stringData`. Beside the container's `image`, add `env`, with an
    item named `PAYMENT_KEY`. Instead of a `value`, give it `valueFrom`, then `secretKeyRef`, then `name: $secret` and `key: $key`.
- that: a failing /ready makes a pod unready, and nothing restarts
  after: |
    settle
    kubectl exec $(kubectl get pods -l app=$app -o jsonpath={.items[0].metadata.name}) -- rm /usr/share/nginx/html/index.html
    skip 2m
    await_probes app=$app
  kubectl: get pods -l app=$app -o jsonpath='{range .items[*]}{.status.containerStatuses[*].ready} {.status.containerStatuses[*].restartCount},{end}'
  matches: ^false 0,(true 0,)+$
  report:
  - pods -l app=$app {READY} {RESTARTS}
  - deployment $app {.spec.template.spec.containers[*].readinessProbe.httpGet.path}
    {.spec.template.spec.containers[*].livenessProbe.httpGet.path} {.spec.template.spec.containers[*].livenessProbe..port}
  hint: >-
    Beside `image`, the `readinessProbe` needs an `httpGet` with `path: /ready` and `port: $port`. The `livenessProbe` must get `/` instead, or a
    failing `/ready` restarts the container.
- that: a container that does not answer on port $port is restarted
  after: |
    kubectl set image deployment/$app '*=httpd:2.4'
    skip 6m
    await_probes app=$app
  kubectl: >-
    get pods -l app=$app
    -o jsonpath='{.items[*].spec.containers[*].livenessProbe.periodSeconds},{.items[*].status.containerStatuses[*].restartCount}'
  matches: ^[0-9].*,.*[1-9]
  report: deployment $app {.spec.template.spec.containers[*].livenessProbe}
  hint: >-
    Only a `livenessProbe` restarts a running container. Add one beside `image`, with an `httpGet` that has `path: /` and `port: $port`, and keep the
    `readinessProbe`.
- that: the files in shop/ build all this on a new cluster
  rebuild: shop
  hint: >-
    A new cluster gets only what is in `shop/`, so write every change that you made with a command into a file there, and apply it. That includes the
    Secret, whose file must end in `.yaml`. With `--dry-run=client -o yaml`, `kubectl create secret` prints its manifest.
hints:
- '`kubectl create secret generic --help` has examples. With `--dry-run=client -o yaml`, that command prints a manifest.'
- The variable and both probes belong to the container. See `kubectl explain pod.spec.containers.env.valueFrom.secretKeyRef`.
- A probe with the wrong port always fails. `kubectl get events` shows the address that the kubelet tried.
solution_files:
  config.yaml: shop/config.yaml
  deployment.yaml: solutions/deployment-probes.yaml
  secret.yaml: solutions/secret.yaml
