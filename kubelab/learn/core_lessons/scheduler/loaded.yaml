# node-1 is three quarters full, node-2 a quarter, and node-3 half.
apiVersion: v1
kind: Pod
metadata: {name: catalog}
spec:
  nodeName: node-1
  containers: [{name: app, image: "nginx:1.27", resources: {requests: {cpu: 3, memory: 6Gi}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: search}
spec:
  nodeName: node-2
  containers: [{name: app, image: "nginx:1.27", resources: {requests: {cpu: 1, memory: 2Gi}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: checkout}
spec:
  nodeName: node-3
  containers: [{name: app, image: "nginx:1.27", resources: {requests: {cpu: 2, memory: 4Gi}}}]
