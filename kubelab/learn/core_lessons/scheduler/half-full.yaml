# One pod for each node, which leaves it about 2 of its 4 CPUs.
apiVersion: v1
kind: Pod
metadata: {name: catalog}
spec:
  nodeName: node-1
  containers: [{name: app, image: "nginx:1.27", resources: {requests: {cpu: 2, memory: 3Gi}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: search}
spec:
  nodeName: node-2
  containers: [{name: app, image: "nginx:1.27", resources: {requests: {cpu: 2, memory: 4Gi}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: checkout}
spec:
  nodeName: node-3
  containers: [{name: app, image: "nginx:1.27", resources: {requests: {cpu: 2, memory: 2Gi}}}]
