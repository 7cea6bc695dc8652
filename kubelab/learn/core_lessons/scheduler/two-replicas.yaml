# node-1 and node-2 each run a pod of the Service web, and another app fills half of node-3.
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports: [{port: 80}]
---
apiVersion: v1
kind: Pod
metadata: {name: web-1, labels: {app: web}}
spec:
  nodeName: node-1
  containers: [{name: app, image: "nginx:1.27", resources: {requests: {cpu: 1, memory: 1Gi}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: web-2, labels: {app: web}}
spec:
  nodeName: node-2
  containers: [{name: app, image: "nginx:1.27", resources: {requests: {cpu: 1, memory: 1Gi}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: checkout}
spec:
  nodeName: node-3
  containers: [{name: app, image: "nginx:1.27", resources: {requests: {cpu: 2, memory: 4Gi}}}]
