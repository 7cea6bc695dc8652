kind: Question
title: What if CoreDNS is down?
ask: The Service web is healthy, and you remove every CoreDNS pod. Which requests to web still work?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    kubectl expose deployment web --port=80 --cluster-ip=10.96.0.80
    settle
    load http://web/ 10 by-name
    load http://10.96.0.80/ 10 by-address
    skip 3s
then: |
  kubectl scale deployment coredns -n kube-system --replicas=0
  skip 40s
evidence:
- kubectl exec deploy/web -- curl -sSI http://web/ | head -1
- kubectl exec deploy/web -- curl -sSI http://10.96.0.80/ | head -1
options:
- say: Those by name and by IP address.
  when: {shows: '200 OK.*200 OK'}
  because: A client must turn the name into an address first, and only CoreDNS knows the names of Services.
- say: Those by IP address alone.
  when: {shows: 'Could not resolve.*200 OK'}
  because: Names need CoreDNS, but the ClusterIP needs only the rules that kube-proxy has written on each node.
- say: Neither kind of request.
  when: {shows: 'curl:', lacks: '200 OK'}
  because: CoreDNS only answers lookups. No request to a Service passes through it.
conclusion: Without CoreDNS, lookups fail, but every IP address still works.
try: Type `kubectl scale deployment coredns -n kube-system --replicas=1`, and press End.
