kind: Question
title: What if CoreDNS is down behind an Ingress?
ask: CoreDNS has no pods. Public DNS still knows shop.example.com. Does a customer's request reach api?
view: request
subject: {pod: client, url: "http://shop.example.com/api/items"}
start:
  nodes: 2
  apply: [ingress-nginx, api.yaml, shop.yaml, client.yaml]
  do: |
    kubectl apply -f ingress.yaml
    settle
    kubectl scale deployment coredns -n kube-system --replicas=0
    skip 40s
then: kubectl exec client -- curl -sS http://shop.example.com/api/items
evidence:
- 1
- kubectl exec client -- curl -sS http://api/
options:
- say: Yes, api answers it.
  when: {result: 1, matches: from api}
  because: The controller gets the pods' IP addresses from the API server, so the proxy looks up no name.
- say: No, the proxy cannot find api.
  when: {result: 1, matches: '50\d'}
  because: A pod that calls api by name fails, but the proxy already has the IP addresses of api's pods.
- say: No, it never reaches the proxy.
  when: {result: 1, matches: 'curl:'}
  because: Customers find the load balancer through public DNS. CoreDNS serves the cluster's own pods.
conclusion: This proxy needs no CoreDNS, because its controller watches the Service's endpoints.
try: Type `kubectl get endpointslices`. Which IP address did the proxy connect to?
