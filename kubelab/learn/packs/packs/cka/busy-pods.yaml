apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: v1
kind: Pod
metadata: {name: $busy, namespace: shop, labels: {tier: backend}}
spec:
  containers:
  - {name: main, image: "kubelab/http:1", env: [{name: CPU, value: 310m}]}
---
apiVersion: v1
kind: Pod
metadata: {name: billing, namespace: shop, labels: {tier: backend}}
spec:
  containers:
  - {name: main, image: "kubelab/http:1", env: [{name: CPU, value: 45m}]}
---
apiVersion: v1
kind: Pod
metadata: {name: search, labels: {tier: backend}}
spec:
  containers:
  - {name: main, image: "kubelab/http:1", env: [{name: CPU, value: 120m}]}
---
apiVersion: v1
kind: Pod
metadata: {name: report, labels: {tier: batch}}
spec:
  containers:
  - {name: main, image: "kubelab/http:1", env: [{name: CPU, value: 700m}]}
