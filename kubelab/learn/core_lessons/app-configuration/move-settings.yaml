kind: Task
title: Configure the cafe
minutes: 10
manifests: cafe
text: |
  The Deployment in `cafe/cafe.yaml` ignores its ConfigMap and contains a password. Mount the ConfigMap `menu` at `/etc/nginx/conf.d`.
  Then move the password to `cafe/secret.yaml`, as the key `password` of a Secret `db`, and take `DB_PASSWORD` from there.
files: [cafe/cafe.yaml, cafe/config.yaml, cafe/secret.yaml]
start:
  nodes: 2
  do: |
    kubectl apply -f cafe/config.yaml -f cafe/cafe.yaml
    settle
checks:
- that: the latest pod of cafe starts
  after: skip 2m
  kubectl: rollout status deployment cafe --watch=false
  matches: successfully
  report:
  - pods -l app=cafe
  - deployment cafe {READY} {UP-TO-DATE}
  hint: >-
    Read the STATUS in `kubectl get pods`, and the events at the end of `kubectl describe pod NAME`. A `secretKeyRef` needs `name: db` and `key:
    password`, and `cafe/secret.yaml` must define both and be applied. The volume's `configMap` needs `name: menu`, and its `mountPath` is the folder
    `/etc/nginx/conf.d`.
- that: nginx answers with the text from the ConfigMap menu
  after: |
    kubectl patch configmap menu -p '{"data": {"default.conf": "server { listen 80; return 200 pancakes; }"}}'
    kubectl delete pods -l app=cafe
    skip 20s
  curl: http://localhost/
  from: app=cafe
  gives: pancakes
  report: deployment cafe {.spec.template.spec.containers[*].volumeMounts}
  hint: >-
    A mount has two halves with the same `name`. `volumes` lines up with `containers`, and its item needs a `configMap` with `name: menu`.
    `volumeMounts` lines up with `image`, and its item needs `mountPath: /etc/nginx/conf.d`. Leave `cafe/config.yaml` as it was.
- that: the Secret db has the key password
  kubectl: >-
    get secret db -o go-template='{{range $key, $_ := .data}}the key “{{$key}}” {{else}}a Secret without keys{{end}}'
  matches: “password”
  report: secret db
  hint: >-
    In `cafe/secret.yaml`, write `apiVersion: v1`, `kind: Secret` and the `metadata.name` `db`, and apply it. A Secret has no `spec`. Put the key
    `password`, in lowercase, under `stringData`.
- that: DB_PASSWORD is still maple
  after: skip 2m
  kubectl: exec deployment/cafe -- sh -c 'echo "DB_PASSWORD=[$DB_PASSWORD]"'
  says: DB_PASSWORD=[maple]
  report: deployment cafe {.spec.template.spec.containers[*].env}
  hint: >-
    The Secret's value must be exactly `maple`. Write it under `stringData`, because `data` takes base64, and keep the variable's name `DB_PASSWORD`.
    A running container keeps its old value, so apply the files and type `kubectl rollout restart deployment cafe`.
- that: a new pod takes DB_PASSWORD from the Secret
  after: |
    kubectl delete secret db
    kubectl create secret generic db --from-literal=password=birch
    kubectl delete pods -l app=cafe
    skip 20s
  kubectl: exec deployment/cafe -- printenv DB_PASSWORD
  says: birch
  report: deployment cafe {.spec.template.spec.containers[*].env}
  hint: >-
    In the item `DB_PASSWORD`, replace `value` with `valueFrom`. Below that, `secretKeyRef` needs `name: db` and `key: password`. `envFrom` would name
    the variable after the key instead.
- that: the files in cafe/ build all this on a new cluster
  rebuild: cafe
  hint: >-
    A new cluster gets only what is in `cafe/`, so write every change that you made with a command into a file there, and apply it. The Secret belongs
    in `cafe/secret.yaml`, even if you have created it with `kubectl create secret`.
hints:
- A mount has two halves with the same `name`. `volumes` lines up with `containers`, and `volumeMounts` lines up with `image`.
- A Secret has no `spec`. Plain text goes under `stringData`.
- A variable has either a `value` or a `valueFrom`. If you correct the Secret later, the running container keeps the old value until you replace its pod.
solution_files:
  cafe.yaml: solutions/cafe.yaml
  config.yaml: cafe/config.yaml
  secret.yaml: solutions/secret.yaml
