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
  them evenly over the nodes, even if a new pod has to wait for room on one of them.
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
    Apply `shop/`. If a pod is Pending, the events in `kubectl describe pod NAME` say why. Check the units in `cpu: $cpu` and `memory: $memory`, because a
    number without `m` means whole CPUs. The `topologyKey` must be a label of the nodes, `kubernetes.io/hostname`.
- that: the Deployment $app has $replicas Ready pods of its latest version
  after: settle
  kubectl: get deployment $app -o jsonpath='{.spec.replicas} {.status.replicas} {.status.updatedReplicas} {.status.readyReplicas}'
  says: $replicas $replicas $replicas $replicas
  report:
  - deployment $app
  - deployment $app {READY} {UP-TO-DATE}
  hint: >-
    Write `replicas: $replicas` in `shop/deployment.yaml`, and apply it. If new pods are Pending, check the units in `cpu: $cpu` and `memory:
    $memory`, and that the `topologyKey` is `kubernetes.io/hostname`.
- that: each pod requests $cpu of CPU and $memory of memory
  # A container that has only limits requests the same amounts.
  kubectl: >-
    get deployment $app
    -o go-template='{{with (index .spec.template.spec.containers 0).resources}}{{with or .requests .limits}}{{.cpu}} {{.memory}}{{end}}{{end}}'
  says: $cpu $memory
  report: deployment $app {.spec.template.spec.containers[0].resources}
  hint: >-
    Beside the container's `image`, add `resources`, then `requests`, and below that `cpu: $cpu` and `memory: $memory`, with exactly these units.
- that: new pods spread evenly, even if they must wait for room on a node
  # Two pods keep the app off their nodes for a while. A cordon would not do, because `nodeTaintsPolicy: Honor`
  # leaves such nodes out. The pods request nothing, and no quota or policy of the learner's namespace applies to them.
  after: |
    settle
    kubectl scale deployment $app --replicas=0
    skip 1m
    kubectl run block-2 -n kube-system --image=nginx:1.27 --overrides='{"spec": {"priorityClassName": "system-node-critical", "nodeName": "node-2", "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [{"topologyKey": "kubernetes.io/hostname", "namespaces": ["default"], "labelSelector": {"matchLabels": {"app": "$app"}}}]}}}}'
    kubectl run block-3 -n kube-system --image=nginx:1.27 --overrides='{"spec": {"priorityClassName": "system-node-critical", "nodeName": "node-3", "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [{"topologyKey": "kubernetes.io/hostname", "namespaces": ["default"], "labelSelector": {"matchLabels": {"app": "$app"}}}]}}}}'
    skip 5s
    kubectl scale deployment $app --replicas=$replicas
    skip 20s
    kubectl uncordon node-2 node-3
    kubectl delete pod block-2 block-3 -n kube-system --now
    skip 1m
  kubectl: get pods -l app=$app --sort-by=.spec.nodeName -o jsonpath='{range .items[*]}{.spec.nodeName},{end}'
  matches: ^(node-1,){1,2}(node-2,){1,2}(node-3,){1,2}$
  report:
  - pods -l app=$app
  - pods -l app=$app {NODE}
  - deployment $app {.spec.template.spec.topologySpreadConstraints}
  hint: >-
    Beside `containers`, add `topologySpreadConstraints`. Its item needs `maxSkew: 1`, `topologyKey: kubernetes.io/hostname`, and `whenUnsatisfiable:
    DoNotSchedule`, which makes a pod wait. It counts no pods without a `labelSelector` whose `matchLabels` has `app: $app`.
    For a real cluster, add `nodeTaintsPolicy: Honor`.
- that: the files in shop/ build all this on a new cluster
  rebuild: shop
  hint: >-
    A new cluster gets only what is in `shop/`, so write every change that you made with a command into a file there, and apply it. For example,
    `kubectl scale` does not change `replicas` in `shop/deployment.yaml`.
hints:
- Requests belong to the container, beside `image`. The constraint belongs to the pod, beside `containers`.
- Type `kubectl get nodes --show-labels`. Which label has a different value on every node?
- The constraint counts only the pods that its selector matches. Also read `kubectl explain pod.spec.topologySpreadConstraints.whenUnsatisfiable`.
solution_files:
  config.yaml: shop/config.yaml
  deployment.yaml: solutions/deployment-spread.yaml
