kind: Task
title: A Pod
minutes: 10
manifests: shop
vary:
  app: [books, bikes, coffee, games, hats, lamps, maps, plants, shoes, socks, tea, toys]
  port: [3000, 4000, 5000, 7070, 8000, 8080, 8088, 9090]
text: |
  Your shop is called `$app`. Fill in the four gaps in `shop/pod.yaml`: a pod named `$app`, with the label `app: $app`,
  that runs the image `nginx:1.27` and declares port $port. Then press Apply, or type `kubectl apply -f shop/`.
files: [shop/config.yaml, shop/pod.yaml]
start:
  apply: [client.yaml]
checks:
- that: the pod $app has the label app=$app
  kubectl: get pod $app -o jsonpath={.metadata.labels.app}
  says: $app
  report: pod $app {.metadata.labels}
  hint: >-
    In `shop/pod.yaml`, replace every `___`, and keep the space after the colon. Under `metadata`, write `name: $app`, and `app: $app` below `labels`.
    Then apply `shop/`. If you have applied a pod with another name, delete that one.
- that: the pod runs nginx:1.27
  kubectl: get pod $app -o jsonpath='{.spec.containers[*].image}'
  matches: (^| )(docker.io/)?(library/)?nginx:1\.27( |$)
  report: pod $app {.spec.containers[*].image}
  hint: >-
    Write `image: nginx:1.27`, with no space after the second colon, and apply `shop/` again.
- that: nginx declares port $port
  kubectl: get pod $app -o jsonpath='{range .spec.containers[*]} {.image} {.ports[*].containerPort}{end}'
  matches: (^| )(docker.io/)?(library/)?nginx:1\.27( .*)? $port\b
  report: pod $app {.spec.containers[*].ports[*].containerPort}
  hint: >-
    Write `containerPort: $port`, without quotes. A pod's ports cannot be changed, so type `kubectl delete pod $app`, and apply `shop/` again.
- that: the pod is Ready
  after: skip 2m
  kubectl: get pod $app -o jsonpath='{.status.containerStatuses[*].ready}'
  matches: ^true( true)*$
  report:
  - pod $app
  - pod $app {READY} {STATUS}
  hint: >-
    Read the events in `kubectl describe pod $app`. The pod waits for the ConfigMap `$app` from `shop/config.yaml`, so apply the whole folder. If you
    have to correct the pod's volume, delete the pod before you apply it again.
- that: the ConfigMap from shop/config.yaml has been applied too
  kubectl: get configmap $app
  report: configmap $app
  hint: >-
    Apply the whole folder with `kubectl apply -f shop/`. The ConfigMap in `shop/config.yaml` must keep the name `$app`.
- that: the shop greets its customers on port $port
  after: skip 2m
  curl: http://localhost:$port/
  from: $app
  gives: Welcome to the $app shop
  report: pod $app
  hint: >-
    `shop/config.yaml` must keep `listen $port` and its greeting, and the pod must mount that ConfigMap at `/etc/nginx/conf.d`. nginx reads it only
    when it starts, so type `kubectl delete pod $app`, and apply `shop/` again.
- that: the files in shop/ build all this on a new cluster
  rebuild: shop
  hint: >-
    A new cluster gets only what is in `shop/`, so write every change that you made with a command into a file there, and apply it. A pod from
    `kubectl run` does not count, so fill in `shop/pod.yaml`.
hints:
- Replace each `___`, and keep the space after the colon.
- If the pod does not start, read the events at the end of `kubectl describe pod $app`.
- Most fields of a pod cannot be changed. To correct one, type `kubectl delete pod $app`, and apply the folder again.
solution_files:
  config.yaml: shop/config.yaml
  pod.yaml: solutions/pod.yaml
