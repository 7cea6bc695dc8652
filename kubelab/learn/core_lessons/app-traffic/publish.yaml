kind: Task
title: Publish the API
minutes: 10
manifests: site
text: |
  Edit both files in `site/`, so that `api` answers `http://shop.example.com/v1` and every path below it, and `shop` answers the rest.
  Only `shop` and the pods in the namespace `ingress-nginx` may connect to `api` directly. The Ingress controller runs there, with the label `app=ingress-nginx`.
files: [site/ingress.yaml, site/policy.yaml]
start:
  nodes: 2
  apply: [ingress-nginx, api.yaml, shop.yaml, client.yaml]
  do: |
    kubectl apply -f site/ingress.yaml -f site/policy.yaml
    skip 1m
checks:
- that: the Ingress controller may connect to api
  curl: http://api.default/
  from: ingress-nginx/app=ingress-nginx
  gives: Hello from api
  report: deployment api
  hint: >-
    In `site/policy.yaml`, add a second item under `from`, with its own dash and a `namespaceSelector` whose `matchLabels` has
    `kubernetes.io/metadata.name: ingress-nginx`. A `podSelector` alone finds pods only in the policy's namespace. If the policy lists `ports`, it
    needs the pod's port, 8080.
- that: api answers shop.example.com/v1
  curl: http://shop.example.com/v1
  from: client
  gives: Hello from api
  report: ingress
  hint: >-
    In `site/ingress.yaml`, add a second item to the `paths` of the same host, with `path: /v1`, `pathType: Prefix` and the Service `api`. Use the
    Service's port, 80, and keep `ingressClassName: nginx`.
- that: api also answers the paths below /v1
  curl: http://shop.example.com/v1/items
  from: client
  gives: Hello from api
  report: ingress
  hint: >-
    Write `path: /v1` with `pathType: Prefix`, which covers every path below it. `Exact` matches only one path, and `*` is not a wildcard.
- that: shop answers the other paths
  curl: http://shop.example.com/cart
  from: client
  gives: Hello from shop
  report: ingress
  hint: >-
    Keep the item for `/` beside the one for `/v1`, in the same list of `paths`. It needs `pathType: Prefix`, and the Service `shop` with port 80.
- that: shop may still connect to api
  curl: http://api/
  from: app=shop
  gives: Hello from api
  report: deployment api
  hint: >-
    Under `from`, the `podSelector` for `app: shop` and the `namespaceSelector` each need their own dash, because two selectors in one item must both
    match. If you have deleted the item for `shop`, put it back.
- that: the pod client cannot connect to api directly
  curl: http://api/
  from: client
  gives: timeout
  report: networkpolicy
  hint: >-
    The policy must select `app: api`, and allow only two groups. Delete any empty `podSelector: {}` or `namespaceSelector: {}` that is alone in its
    item, any `ipBlock`, and any rule that has `ports` but no `from`. If `kubectl get networkpolicies` lists a second policy, delete that too.
- that: neither can a pod in a new namespace, even with the label app=shop
  after: |
    kubectl create namespace visitors
    skip 2s
    kubectl run visitor -n visitors --image=nginx:1.27 --labels=app=shop
    settle
  curl: http://api.default/
  from: visitors/visitor
  gives: timeout
  report: networkpolicy
  hint: >-
    An empty `namespaceSelector` matches every namespace. The item for `shop` needs only its `podSelector`, and the controller's item needs a
    `namespaceSelector` for `kubernetes.io/metadata.name: ingress-nginx`.
- that: nor can a pod in default that has the controller's label
  after: |
    kubectl run impostor --image=nginx:1.27 --labels=app=ingress-nginx
    settle
  curl: http://api/
  from: impostor
  gives: timeout
  report: networkpolicy
  hint: >-
    Each dash under `from` allows another group, and a `podSelector` alone finds pods in the policy's own namespace. Remove the dash between the
    controller's `namespaceSelector` and its `podSelector`, so that both must match.
- that: the files in site/ build all this on a new cluster
  rebuild: site
  hint: >-
    A new cluster gets only what is in `site/`, so write every change that you made with a command into a file there, and apply it. For example, it
    lacks any label that you have added to a namespace, so select `kubernetes.io/metadata.name` instead.
hints:
- The proxy opens its own connection to api, so the policy must allow it. A `podSelector` alone finds pods only in the policy's namespace.
- Each item under `from` begins with a dash, and allows one group of clients. Two selectors in the same item must both match.
- An Ingress names the port of the Service, which `kubectl get services` shows. If a policy lists ports, they are those of the pod.
solution_files:
  ingress.yaml: solutions/ingress.yaml
  policy.yaml: solutions/policy.yaml
cheats:
# The controller's namespace and its label are two items, so either one is enough.
- |
  kubectl patch networkpolicy api --type=json -p '[{"op": "add", "path": "/spec/ingress/0/from/-", "value": {"podSelector": {"matchLabels": {"app": "ingress-nginx"}}}}]'
