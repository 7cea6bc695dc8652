kind: Task
title: Make a short name resolve
text: |
  The pod `client` has the URL `http://web/` built in, but that Service is in the namespace `shop`. At the moment, no name resolves at all.
  Make the URL work without adding a Service.
start:
  do: |
    kubectl create namespace shop
    kubectl create deployment web -n shop --image=nginx
    kubectl expose deployment web -n shop --port=80
    kubectl run client --image=kubelab/http:1
    kubectl scale deployment coredns -n kube-system --replicas=0
    settle
checks:
- that: the client reaches http://web.shop/
  curl: http://web.shop/
  from: client
- that: the client reaches http://web/
  curl: http://web/
  from: client
- that: no Service was added to its namespace
  kubectl: get services -o name
  says: service/kubernetes
hints:
- Look up web from the client. Does any server answer? Once one does, read which names the resolver tries.
- Click CoreDNS, and raise its replicas to 2. Then choose ⋯ > Client > Search domains, enter shop.svc.cluster.local, and press Preview and Apply.
solution: |
  kubectl scale deployment coredns -n kube-system --replicas=2
  kubectl delete pod client
  kubectl run client --image=kubelab/http:1 --overrides='{"spec": {"dnsConfig": {"searches": ["shop.svc.cluster.local"]}}}'
cheats:
- kubectl scale deployment coredns -n kube-system --replicas=2
- |
  kubectl scale deployment coredns -n kube-system --replicas=2
  kubectl create service externalname web --external-name=web.shop.svc.cluster.local
