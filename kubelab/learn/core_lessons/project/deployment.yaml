kind: Task
title: A Deployment
minutes: 20
manifests: shop
continues: pod
text: |
  Complete `shop/deployment.yaml`, so that a Deployment named `$app` keeps 2 copies of your pod running, with the same label.
  Copy the containers and the volumes from `shop/pod.yaml`, and indent them like the comment (select them and press Tab twice).
  Then get rid of the single pod, both in the cluster and, with `rm`, in `shop/`.
files: [shop/deployment.yaml]
start:
  apply: [client.yaml]
checks:
- that: every pod with the label app=$app is Ready
  after: settle
  kubectl: get pods -l app=$app -o jsonpath='{range .items[*]}{.status.containerStatuses[*].ready},{end}'
  matches: ^(true( true)*,)+$
  report:
  - pods -l app=$app
  - pods -l app=$app {READY} {STATUS}
  hint: >-
    Apply `shop/`, with `app: $app` under both `matchLabels` and the template's `labels`. If a pod is not Ready, compare the template with your pod:
    the image is `nginx:1.27`, and the volume's ConfigMap is `$app`. `kubectl describe pod NAME` shows the events.
- that: the Deployment $app has 2 Ready pods of its latest version
  after: settle
  kubectl: get deployment $app -o jsonpath='{.spec.replicas} {.status.replicas} {.status.updatedReplicas} {.status.readyReplicas}'
  says: 2 2 2 2
  report:
  - deployment $app
  - deployment $app {READY} {UP-TO-DATE}
  hint: >-
    In `shop/deployment.yaml`, write `name: $app`, `replicas: 2`, and `app: $app` under both `matchLabels` and `labels`. Everything under the pod's
    `spec` goes under `template.spec`, four spaces further right. Then apply `shop/`.
- that: replacement pods mount the ConfigMap, and serve the shop on port $port
  after: |
    kubectl delete pods -l app=$app
    skip 1m
  curl: http://localhost:$port/
  from: app=$app
  gives: Welcome to the $app shop
  report: pods -l app=$app
  hint: >-
    The template needs the label `app: $app`, and both halves of the pod's mount: `volumeMounts` beside `image`, and `volumes` beside `containers`.
    Without them, nginx listens on port 80. To change the selector, delete the Deployment before you apply it again.
- that: the single pod is gone
  kubectl: get pods --field-selector=metadata.name=$app -o name
  count: 0
  report: pod $app {STATUS}
  hint: >-
    Removing a file does not delete its object. Once the Deployment's file has the containers and the volumes, type `rm shop/pod.yaml` and `kubectl
    delete pod $app`.
- that: the files in shop/ build all this on a new cluster
  rebuild: shop
  hint: >-
    Deleting an object does not remove its file, so type `rm shop/pod.yaml` if that is still there. Keep `shop/config.yaml`, and write any change that
    you made with a command into `shop/deployment.yaml`.
hints:
- The selector and the template need the same label. Everything under the pod's `spec` moves four spaces to the right.
- Without its volume and its volume mount, nginx does not get your configuration, and listens on port 80.
- Removing a file with `rm` does not delete its object, and deleting an object does not remove its file.
solution_files:
  config.yaml: shop/config.yaml
  deployment.yaml: solutions/deployment.yaml
