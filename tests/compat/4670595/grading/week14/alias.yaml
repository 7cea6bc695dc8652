kind: Task
title: Give a Service a second name
text: Make CoreDNS resolve `shop.example.com` to the Service `web`.
start:
  nodes: 1
  do: |
    kubectl create deployment web --image=nginx
    kubectl expose deployment web --port=80
    kubectl run client --image=nginx
    settle
checks:
- that: the client reaches http://shop.example.com/
  after: skip 3m
  curl: http://shop.example.com/
  from: client
solution: |
  kubectl patch configmap coredns -n kube-system -p '{"data": {"Corefile": ".:53 {\n health\n ready\n rewrite name shop.example.com web.default.svc.cluster.local\n kubernetes cluster.local\n reload\n}\n"}}'
