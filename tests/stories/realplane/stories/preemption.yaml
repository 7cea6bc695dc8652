about: A pod of higher priority takes the place of lower ones, but not against its own policy
alone: true
accept:
  'only (real|kubelab) "Pod/high Warning FailedScheduling 0/3 nodes are available: 3 Insufficient cpu\.( preemption: found a potential placement for pod on node <node>, preempting 1 victims)?"': 1.37 reports a successful preemption (pkg/scheduler/framework/preemption/preemption.go)
steps:
- create:
  - {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: low.$NS}, value: 10}
  - {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: high.$NS}, value: 1000, description: first}
  - {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: polite.$NS}, value: 1000, preemptionPolicy: Never}
  - {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: system-mine.$NS}, value: 1000}
  - {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: top.$NS}, value: 2000000000, preemptionPolicy: Perhaps}
- create:
    apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: low}
    spec:
      replicas: 3
      podManagementPolicy: Parallel
      selector: {matchLabels: {app: low}}
      template: {metadata: {labels: {app: low}}, spec: {priorityClassName: low.$NS, containers: [{name: c, image: nginx, resources: {requests: {cpu: "3"}}}]}}
- see: pods
- create: {apiVersion: v1, kind: Pod, metadata: {name: polite}, spec: {priorityClassName: polite.$NS, containers: [{name: c, image: nginx, resources: {requests: {cpu: "2"}}}]}}
- see: pods events
- delete: pods/polite
- create: {apiVersion: v1, kind: Pod, metadata: {name: high}, spec: {priorityClassName: high.$NS, containers: [{name: c, image: nginx, resources: {requests: {cpu: "2"}}}]}}
- see: pods events
- create:
  - {apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {priorityClassName: nobody, containers: [{name: c, image: nginx}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: b}, spec: {priorityClassName: high.$NS, priority: 5, containers: [{name: c, image: nginx}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: c}, spec: {priority: 5, preemptionPolicy: Never, containers: [{name: c, image: nginx}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: huge}, spec: {priorityClassName: high.$NS, containers: [{name: c, image: nginx, resources: {requests: {cpu: "20"}}}]}}
- patch: priorityclasses/low.$NS
  to: {value: 11}
- patch: priorityclasses/low.$NS
  to: {description: changed}
- see: pods events
- kubectl: get priorityclasses