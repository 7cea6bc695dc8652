kind: Task
title: Send fewer queries
text: |
  The app `client` looks up two names all day: `www.example.com` and `api.shop`. Together, they take six queries.
  Find the value of ndots with which they take the fewest, and apply it to the app.
  The Service `api` has no pods, and needs none for this. Do not copy your value to an Alpine image, where it breaks some short names.
start:
  nodes: 2
  do: |
    kubectl create namespace shop
    kubectl create service clusterip api -n shop --tcp=80
    kubectl create deployment client --image=kubelab/http:1
    settle
checks:
# dig prints a line for each query. Only a new pod shows that the app itself has the setting.
- that: in a new pod of client, www.example.com takes one query
  after: &new-pod |
    kubectl delete pods -l app=client
    skip 20s
  kubectl: exec deployment/client -- dig +showsearch +noall +question www.example.com
  count: 1
  report: &setting deployment client {.spec.template.spec.dnsConfig.options}
  hint: >-
    A name is tried as written first only if it has at least ndots dots, so count those in `www.example.com`. Use `kubectl edit deployment client`.
    Under `spec.template.spec`, `dnsConfig` has a list `options`, whose item needs `name: ndots` and a `value` in quotes.
- that: api.shop takes no more than two
  after: *new-pod
  kubectl: exec deployment/client -- dig +showsearch +noall +question api.shop
  matches: ^[^\n]+(\n[^\n]+)?$
  report: *setting
  hint: >-
    Your ndots is too low: `api.shop` is tried as written first, which always fails. Raise it above the number of dots in that name, but not above the
    number in `www.example.com`.
- that: both names are still found
  after: *new-pod
  kubectl: exec deployment/client -- sh -c 'host www.example.com && host api.shop'
  hint: >-
    `api.shop` needs the cluster's DNS server and its search domains. Keep ndots, but delete any `dnsPolicy`, `nameservers` or `searches` that you
    have added. The Service `api` must still exist in the namespace `shop`.
hints:
- On the workbench's DNS tab, enter each name after "looks up", and drag ndots. A name is tried as written first if it has at least ndots dots.
- Only one of the two names exists as it is written. Count the dots in each. Which of them should skip the search domains?
solution: |
  kubectl patch deployment client -p '{"spec": {"template": {"spec": {"dnsConfig": {"options": [{"name": "ndots", "value": "2"}]}}}}}'
cheats:
- |
  kubectl patch deployment client -p '{"spec": {"template": {"spec": {"dnsConfig": {"options": [{"name": "ndots", "value": "1"}]}}}}}'
- |
  kubectl patch deployment client -p '{"spec": {"template": {"spec": {"dnsConfig": {"options": [{"name": "ndots", "value": "3"}]}}}}}'
