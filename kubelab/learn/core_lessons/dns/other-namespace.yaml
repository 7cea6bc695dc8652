kind: Question
title: What if I call another namespace?
ask: The Service api is in default, and the client is in shop. What does the client get when it looks up api?
view: dns
subject: {pod: shop/client, name: api}
start:
  nodes: 2
  do: |
    kubectl create deployment api --image=nginx:1.27 --replicas=2
    kubectl expose deployment api --port=80
    kubectl create namespace shop
    settle
    kubectl apply -n shop -f client.yaml
    settle
then: "! kubectl exec -n shop client -- nslookup api"
evidence:
- kubectl exec -n shop client -- nslookup api
options:
- say: The address of the Service.
  when: {shows: 'Name:'}
  because: A short name is completed with the pod's own namespace, so the client asks for api.shop.svc.cluster.local.
- say: A reply that there is no such name.
  when: {shows: NXDOMAIN}
  because: None of the pod's search domains contains default, so every name that it tries is unknown.
- say: A timeout, as the query is blocked.
  when: {shows: timed out}
  because: Namespaces separate names, not networks. CoreDNS answers every pod about every Service.
conclusion: A Service's name alone works only in the pod's own namespace.
try: Press Try api.default, which names the namespace too, and step.
