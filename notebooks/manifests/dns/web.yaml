# Three pods with fixed names. A headless Service named `peers` gives each of them a DNS name.
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Pod
  metadata: {name: web-1, labels: {app: web}}
  spec: {hostname: web-1, subdomain: peers, containers: [{name: app, image: "nginx:1.27"}]}
- apiVersion: v1
  kind: Pod
  metadata: {name: web-2, labels: {app: web}}
  spec: {hostname: web-2, subdomain: peers, containers: [{name: app, image: "nginx:1.27"}]}
- apiVersion: v1
  kind: Pod
  metadata: {name: web-3, labels: {app: web}}
  spec: {hostname: web-3, subdomain: peers, containers: [{name: app, image: "nginx:1.27"}]}
