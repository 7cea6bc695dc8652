about: Without a rollingUpdate block, a stuck StatefulSet recreates its lowest pod with the old revision
steps:
- create: {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: s}, spec: {replicas: 3, updateStrategy: {type: RollingUpdate}, selector: {matchLabels: {app: s}}, template: {metadata: {labels: {app: s}}, spec: {containers: [{name: c, image: nginx}]}}}}
- until: statefulsets/s status.readyReplicas=3
- {patch: statefulsets/s, how: strategic, to: {spec: {template: {spec: {containers: [{name: c, image: httpd}]}}}}}
- until: pods/s-0 spec.containers.0.image=httpd
- until: statefulsets/s status.currentReplicas=3
- kubectl: &images get pods -o jsonpath={.items[*].spec.containers[0].image}
- {patch: statefulsets/s, how: strategic, to: {spec: {template: {spec: {containers: [{name: c, image: nosuch}]}}}}}
- until: pods/s-2 spec.containers.0.image=nosuch
- kubectl: *images
- delete: pods/s-0
- kubectl: *images
- delete: pods/s-1
- kubectl: *images
