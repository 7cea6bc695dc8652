kind: Question
title: What if CoreDNS is down?
ask: Clients call web by name, and you remove every CoreDNS pod. Which requests still work?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    kubectl expose deployment web --port=80 --cluster-ip=10.96.0.80
    settle
    load http://web/ 20
    skip 3s
then: |
  kubectl scale deployment coredns -n kube-system --replicas=0
  skip 40s
options:
- say: All requests work, since web is healthy.
  when: {curl: "http://web/", from: app=web}
  because: A client must turn the name into an address first, and only CoreDNS knows the names of Services.
- say: Only those to an IP address work.
  when: {curl: "http://10.96.0.80/", from: app=web}
  because: Names need CoreDNS, but the ClusterIP needs only the rules that kube-proxy has written on each node.
- say: None work, not even by IP address.
  when: {curl: "http://10.96.0.80/", from: app=web, gives: refused}
  because: CoreDNS only answers lookups. No request to a Service passes through it.
try: Type `kubectl exec deploy/web -- curl -sI 10.96.0.80` to use the ClusterIP.
