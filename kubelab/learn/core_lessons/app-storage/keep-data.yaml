kind: Task
title: Keep the shopping carts
minutes: 10
manifests: carts
text: |
  `carts/carts.yaml` describes two Redis databases, which save to `/data`. Before you apply it, give each pod its own 2Gi disk that outlives it,
  and a DNS name such as `carts-0.redis`. If you need to change the disks or names afterward, first type `kubectl delete statefulset carts; kubectl delete pvc -l app=carts`, which erases its data.
files: [carts/carts.yaml, carts/service.yaml]
start: {nodes: 2}
checks:
- that: the StatefulSet carts has two Ready pods
  wait: statefulset/carts jsonpath={.status.readyReplicas}=2
  report:
  - statefulset carts
  - statefulset carts {READY}
  hint: >-
    Apply `carts/`, with `replicas: 2`. `volumeClaimTemplates` lines up with `template`. Its item needs the mount's name as `metadata.name`, and a
    `spec` with `accessModes` and `resources.requests.storage`, but no `storageClassName`. After you change it, type `kubectl delete statefulset carts; kubectl delete pvc -l app=carts`, and apply again.
- that: a file in /data outlives its pod
  after: |
    kubectl exec carts-0 -- touch /data/kept
    kubectl delete pod carts-0
    skip 30s
  kubectl: exec carts-0 -- ls /data/kept
  report: statefulset carts {.spec.template.spec.containers[*].volumeMounts}
  hint: >-
    An `emptyDir` is lost with its pod. Replace `volumes` with `volumeClaimTemplates`, which lines up with `template`. Its item's `metadata.name` must
    be the `name` of the mount at `/data`. Then type `kubectl delete statefulset carts; kubectl delete pvc -l app=carts`, and apply again.
- that: each pod has a claim of its own
  kubectl: get pod carts-1 -o jsonpath='{.spec.volumes[*].persistentVolumeClaim.claimName}'
  matches: -carts-1\b
  report: pods -l app=carts {.spec.volumes[*].persistentVolumeClaim.claimName}
  hint: >-
    A claim under `volumes` is shared by both pods. Replace it with `volumeClaimTemplates`, which lines up with `template` and makes a claim for each
    pod. Then type `kubectl delete statefulset carts; kubectl delete pvc -l app=carts`, and apply again.
- that: both disks have a size of 2Gi
  kubectl: >-
    get pvc $(kubectl get pods carts-0 carts-1 -o jsonpath='{.items[*].spec.volumes[*].persistentVolumeClaim.claimName}')
    -o jsonpath='{.items[*].status.capacity.storage}'
  says: 2Gi 2Gi
  report: pvc {CAPACITY}
  hint: >-
    Write `storage: 2Gi` in the claim template, because `2G` is a different size. A claim outlives its StatefulSet and keeps its size, so type
    `kubectl delete statefulset carts; kubectl delete pvc -l app=carts`, and apply again.
- that: carts-1 reaches carts-0 by the name carts-0.redis
  kubectl: exec carts-1 -- redis-cli -h carts-0.redis ping
  says: PONG
  report:
  - statefulset carts {.spec.serviceName}
  - service redis
  hint: >-
    The StatefulSet needs `serviceName: redis`, beside `replicas`. That Service must be applied too, and keep `clusterIP: None` and its selector. An
    existing StatefulSet cannot change `serviceName`, so type `kubectl delete statefulset carts`, and apply `carts/` again.
- that: the files in carts/ build all this on a new cluster
  rebuild: carts
  hint: >-
    A new cluster gets only what is in `carts/`, so write every change that you made with a command into a file there, and apply it. The folder needs
    both the StatefulSet and the Service `redis`.
hints:
- "`volumeClaimTemplates` lines up with `template`, and takes the place of `volumes`. The mount finds it by its name."
- The second half of a pod's DNS name is a headless Service, which the StatefulSet has to name. Look at `carts/service.yaml`.
- A claim outlives its StatefulSet, so a disk of the wrong size stays until you delete its claim.
solution_files:
  carts.yaml: solutions/carts.yaml
  service.yaml: carts/service.yaml
