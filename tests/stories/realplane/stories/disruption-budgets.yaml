about: Budgets of every form, and what they let the eviction API do
steps:
- create:
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      replicas: 4
      selector: {matchLabels: {app: web}}
      template:
        metadata: {labels: {app: web}}
        spec: {containers: [{name: web, image: nginx}]}
  - {apiVersion: v1, kind: Pod, metadata: {name: bare, labels: {app: bare}}, spec: {containers: [{name: c, image: nginx}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: free, labels: {app: free}}, spec: {containers: [{name: c, image: nginx}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: stuck, labels: {app: stuck}}, spec: {containers: [{name: c, image: "nosuch:1"}]}}
- create:
  - {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: neither}, spec: {selector: {matchLabels: {app: bare}}}}
  - {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: both}, spec: {minAvailable: 1, maxUnavailable: 1}}
  - {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: half}, spec: {minAvailable: 51%, selector: {matchLabels: {app: web}}}}
  - {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: all}, spec: {minAvailable: 100%, selector: {matchLabels: {app: nobody}}}}
  - {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: share}, spec: {maxUnavailable: 30%, selector: {matchLabels: {app: stuck}}}}
  - {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: never}, spec: {minAvailable: -1, selector: {matchLabels: {app: web}}}}
  - {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: much}, spec: {maxUnavailable: 101%, unhealthyPodEvictionPolicy: Sometimes}}
  - {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: word}, spec: {maxUnavailable: some}}
- see: poddisruptionbudgets events
- post: pods/bare/eviction
  body: {apiVersion: policy/v1, kind: Eviction, metadata: {name: bare}}
- post: pods/free/eviction
  body: {apiVersion: policy/v1, kind: Eviction, metadata: {name: free}}
- post: pods/stuck/eviction
  body: {apiVersion: policy/v1, kind: Eviction, metadata: {name: stuck}}
- post: pods/nobody/eviction
  body: {apiVersion: policy/v1, kind: Eviction, metadata: {name: nobody}}
- post: pods/bare/eviction
  body: {apiVersion: policy/v1, kind: Eviction, metadata: {name: other}}
- kubectl: get pdb
- patch: poddisruptionbudgets/neither
  to: {spec: {maxUnavailable: 1}}
- see: poddisruptionbudgets
- patch: poddisruptionbudgets/half
  to: {spec: {selector: {matchLabels: {app: other}}}}
- create: {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: second}, spec: {minAvailable: 0, selector: {matchLabels: {app: bare}}}}
- see: poddisruptionbudgets
- post: pods/bare/eviction
  body: {apiVersion: policy/v1, kind: Eviction, metadata: {name: bare}}
- kubectl: describe pdb half
- delete: poddisruptionbudgets/second
- see: poddisruptionbudgets
- post: pods/bare/eviction
  body: {apiVersion: policy/v1, kind: Eviction, metadata: {name: bare}}
- see: pods poddisruptionbudgets events
