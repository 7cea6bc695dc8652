# Each node is nearly full, with a pod of a different priority.
apiVersion: v1
kind: Pod
metadata: {name: mid-pod}
spec:
  nodeName: node-1
  priorityClassName: medium
  containers: [{name: app, image: "nginx:1.27", resources: {requests: {cpu: 3500m, memory: 2Gi}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: low-pod}
spec:
  nodeName: node-2
  priorityClassName: low
  containers: [{name: app, image: "nginx:1.27", resources: {requests: {cpu: 3500m, memory: 3Gi}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: high-pod}
spec:
  nodeName: node-3
  priorityClassName: high
  containers: [{name: app, image: "nginx:1.27", resources: {requests: {cpu: 3500m, memory: 4Gi}}}]
