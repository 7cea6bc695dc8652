about: A DaemonSet runs on the nodes that fit, updates within its bounds and is rolled back
alone: true
steps:
- create:
    apiVersion: apps/v1
    kind: DaemonSet
    metadata: {name: agent}
    spec: {selector: {matchLabels: {app: agent}}, template: {metadata: {labels: {app: agent}}, spec: {containers: [{name: c, image: "nginx:1.27"}]}}}
- see: daemonsets pods controllerrevisions events
- kubectl: set image daemonset/agent c=nginx:1.28
- see: daemonsets pods controllerrevisions events
- kubectl: rollout status daemonset/agent
- kubectl: rollout history daemonset/agent
- kubectl: rollout undo daemonset/agent
- see: daemonsets controllerrevisions
- patch: daemonsets/agent
  to: {spec: {updateStrategy: {type: OnDelete, rollingUpdate: null}}}
- kubectl: set env daemonset/agent A=B
- see: daemonsets controllerrevisions
- kubectl: rollout status daemonset/agent
- kubectl: taint node node-1 a=b:NoExecute
- see: daemonsets pods
- kubectl: cordon node-2
- see: daemonsets pods nodes
- kubectl: drain node-2 --ignore-daemonsets
- kubectl: drain node-2
- kubectl: uncordon node-2
- kubectl: taint node node-1 a-
- patch: daemonsets/agent
  to: {spec: {template: {spec: {nodeSelector: {disk: ssd}}}}}
- kubectl: label node node-3 disk=ssd
- see: daemonsets pods
- kubectl: get daemonsets
- kubectl: describe daemonset agent
