kind: Question
title: What if an Ingress has no controller?
ask: You apply the Ingress to a new cluster, which runs only your apps. What happens to it?
files: [ingress.yaml]
start:
  nodes: 2
  apply: [api.yaml, shop.yaml]
then: |
  kubectl apply -f ingress.yaml
  skip 1m
evidence:
- kubectl get ingress shop
- kubectl get ingressclasses
options:
- say: It gets a public address.
  when: {shows: 'example\.com +\d+\.\d+'}
  because: The address would be that of a controller's proxy, and Kubernetes does not come with one.
- say: The API server refuses it.
  when: {shows: NotFound}
  because: The API server checks that the object is valid, but not that any controller will act on it.
- say: It is stored, but does nothing.
  when: {shows: 'example\.com +80 '}
  because: An Ingress is only a list of rules. No controller reads it, so its ADDRESS stays empty.
conclusion: An Ingress has no effect until an Ingress controller acts on it.
try: Type `kubectl describe ingress shop`. Does any event warn you?
