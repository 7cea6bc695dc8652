kind: Task
title: From docker run to manifests
minutes: 15
manifests: app
text: |
  Turn `docker run --name greeter -e ECHO_TEXT=Welcome -p 9000:5678 hashicorp/http-echo:1.0` into a Deployment with 2 replicas and a Service, both named `greeter`.
  Begin in the empty `app/deployment.yaml`, and press Apply. To call your app from another pod, type `kubectl exec client -- curl -sS greeter:9000`.
files: [app/deployment.yaml, app/service.yaml]
start:
  nodes: 2
  apply: [client.yaml]
checks:
- that: the Deployment greeter runs hashicorp/http-echo:1.0
  kubectl: get deployment greeter -o jsonpath='{.spec.template.spec.containers[*].image}'
  matches: (^| )(docker.io/)?hashicorp/http-echo:1\.0(\.0)?( |$)
  report: deployment greeter {.spec.template.spec.containers[*].image}
  hint: >-
    The Deployment's `metadata.name` must be `greeter`, and its `image` exactly `hashicorp/http-echo:1.0`. Correct those lines in
    `app/deployment.yaml`, and apply it. Only if that file has no manifest yet, generate one as under "Start from an empty file", with
    `--dry-run=client -o yaml`.
- that: the Deployment has 2 Ready pods of its latest version
  after: settle
  kubectl: get deployment greeter -o jsonpath='{.spec.replicas} {.status.replicas} {.status.updatedReplicas} {.status.readyReplicas}'
  says: 2 2 2 2
  report:
  - deployment greeter
  - deployment greeter {READY} {UP-TO-DATE}
  hint: >-
    Set `replicas: 2` directly under the Deployment's `spec`, and apply it. If a pod is not Ready, read `kubectl describe pod NAME` and `kubectl logs
    deployment/greeter`. This image needs no `command` or `args`, so delete any that you have added.
- that: clients can use port 9000 of the Service greeter
  kubectl: get service greeter -o jsonpath='{.spec.clusterIP}, {.spec.ports[*].port}'
  matches: ' 9000\b'
  lacks: ^None,
  report: service greeter {CLUSTER-IP} {PORT(S)}
  hint: >-
    In `app/service.yaml`, the Service needs the name `greeter`, and no `clusterIP: None`. In `-p 9000:5678`, the first number is its `port`, and the
    second is its `targetPort`. Correct those lines, and apply it. If that file is empty, generate it with `kubectl create service clusterip`, as in
    the lesson.
- that: the Service looks for pods by their label
  kubectl: get service greeter -o jsonpath={.spec.selector}
  matches: ':'
  report: service greeter {.spec.selector}
  hint: >-
    Under the Service's `spec`, add `selector:`, and below it the label from the Deployment's `template`, without `matchLabels`.
- that: a request to greeter:9000 reaches the app
  after: settle
  curl: http://greeter:9000/
  from: client
  report: service greeter
  hint: >-
    The Service's `targetPort` must be 5678, where the app listens, and its `protocol` TCP. Without a `targetPort`, it forwards to 9000. Its
    `selector` must repeat the pods' label exactly, which `kubectl get pods --show-labels` shows.
- that: the Service selects only this Deployment's pods
  after: |
    kubectl scale deployment greeter --replicas=0
    skip 1m
  kubectl: describe endpointslices -l kubernetes.io/service-name=greeter
  lacks: Pod/
  hint: >-
    Another pod has the label that the Service selects. Find it with `kubectl get pods --show-labels`. Delete its Deployment or the pod if it is left
    from an earlier try, or else select a label that only the pods of `greeter` have.
- that: the app answers with its ECHO_TEXT, Welcome
  after: settle
  curl: http://greeter:9000/
  from: client
  gives: ^Welcome$
  times: 4
  report: deployment greeter {.spec.template.spec.containers[*].env}
  hint: >-
    `-e ECHO_TEXT=Welcome` becomes `env`, which lines up with `image` in `app/deployment.yaml`. Below it, one dash begins an item with `name:
    ECHO_TEXT` and `value: Welcome`, in exactly that spelling. Delete any `-text` under `args`, and apply again.
- that: the files in app/ build all this on a new cluster
  rebuild: app
  hint: >-
    A new cluster gets only what is in `app/`, so write every change that you made with a command into a file there, and apply it. If an object is in
    no file, `--dry-run=client -o yaml` makes the command that created it print a manifest.
hints:
- If a file is still empty, let kubectl write it, with a command under "Start from an empty file". Edit a file that has your work in it instead, because `>` replaces it.
- In `-p 9000:5678`, the first number is the Service's `port`, and the second is its `targetPort`. Its `selector` must repeat the pods' label.
- "`env` lines up with `image`. Below it, one dash begins an item with two fields, `name` and `value`."
- If you have changed a name or a Deployment's selector, remove the old object with `kubectl delete deployment NAME`, and apply again.
solution_files:
  deployment.yaml: solutions/deployment.yaml
  service.yaml: solutions/service.yaml
