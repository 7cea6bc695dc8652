about: Taints evict pods at once, after their toleration's time, or never; a silent node is tainted
alone: true
nodes: true
steps:
- create:
  - {apiVersion: v1, kind: Pod, metadata: {name: none}, spec: {nodeName: node-1, containers: [{name: c, image: nginx}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: some}, spec: {nodeName: node-1, tolerations: [{key: bad, operator: Exists, effect: NoExecute, tolerationSeconds: 6}], containers: [{name: c, image: nginx}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: ever}, spec: {nodeName: node-1, tolerations: [{key: bad, operator: Equal, value: "yes"}], containers: [{name: c, image: nginx}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: other}, spec: {nodeName: node-1, tolerations: [{key: bad, value: "no"}], containers: [{name: c, image: nginx}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: silent}, spec: {nodeName: node-2, tolerations: [{key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 5}], containers: [{name: c, image: nginx}]}}
- until: pods/other status.phase=Running
- kubectl: taint node node-1 bad=yes:NoExecute
- sleep: 2
- kubectl: get pods -o name
- sleep: 8
- see: pods nodes events
- kubectl: taint node node-1 bad=yes:NoExecute
- kubectl: taint node node-1 bad=no:NoExecute
- kubectl: taint node node-1 bad=no:NoExecute --overwrite
- kubectl: taint node node-1 nothing-
- kubectl: taint node node-1 a:Sometimes
- see: pods
- stop_node: node-2
- until: nodes/node-2 spec.taints.1.effect=NoExecute
- sleep: 8
- see: nodes pods
- kubectl: get nodes
- start_node: node-2
- sleep: 8
- see: nodes pods events
