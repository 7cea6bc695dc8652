apiVersion: v1
data:
  Corefile: ".:53 {\n health\n ready\n rewrite name store.example.com web.default.svc.cluster.local\n\
    \ kubernetes cluster.local\n reload\n}\n"
kind: ConfigMap
metadata:
  name: coredns
  namespace: kube-system
