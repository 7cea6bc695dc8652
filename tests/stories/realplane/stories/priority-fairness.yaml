about: Flow schemas and priority levels, their defaults, and what is wrong with them
alone: true
steps:
- get: flowschemas
- get: prioritylevelconfigurations
- create:
  - {apiVersion: flowcontrol.apiserver.k8s.io/v1, kind: PriorityLevelConfiguration, metadata: {name: mine}, spec: {type: Limited, limited: {nominalConcurrencyShares: 5, limitResponse: {type: Queue}}}}
  - {apiVersion: flowcontrol.apiserver.k8s.io/v1, kind: PriorityLevelConfiguration, metadata: {name: bare}, spec: {type: Limited}}
  - {apiVersion: flowcontrol.apiserver.k8s.io/v1, kind: PriorityLevelConfiguration, metadata: {name: bad}, spec: {type: Limited, limited: {nominalConcurrencyShares: -5, lendablePercent: 101, limitResponse: {type: Queue, queuing: {queues: 2, handSize: 9, queueLengthLimit: 0}}}}}
  - {apiVersion: flowcontrol.apiserver.k8s.io/v1, kind: PriorityLevelConfiguration, metadata: {name: free}, spec: {type: Exempt, limited: {}}}
  - {apiVersion: flowcontrol.apiserver.k8s.io/v1, kind: FlowSchema, metadata: {name: mine}, spec: {priorityLevelConfiguration: {name: mine}, rules: [{subjects: [{kind: User, user: {name: jane}}], resourceRules: [{verbs: [get], apiGroups: [""], resources: [pods], namespaces: ["*"]}]}]}}
  - {apiVersion: flowcontrol.apiserver.k8s.io/v1, kind: FlowSchema, metadata: {name: lost}, spec: {matchingPrecedence: 50, distinguisherMethod: {type: ByUser}, priorityLevelConfiguration: {name: nobody}}}
  - {apiVersion: flowcontrol.apiserver.k8s.io/v1, kind: FlowSchema, metadata: {name: bad}, spec: {matchingPrecedence: 20000, distinguisherMethod: {type: ByMood}, priorityLevelConfiguration: {name: ""}, rules: [{subjects: [], resourceRules: [{verbs: [], apiGroups: [], resources: []}], nonResourceRules: [{verbs: ["*", get], nonResourceURLs: ["x", "/a*b"]}]}, {subjects: [{kind: Robot}, {kind: User}, {kind: ServiceAccount, serviceAccount: {name: x}}]}]}}
- sleep: 3
- get: flowschemas/mine
- get: flowschemas/lost
- get: prioritylevelconfigurations/mine
- get: prioritylevelconfigurations/bare
- patch: prioritylevelconfigurations/exempt
  to: {spec: {type: Limited}}
- delete: prioritylevelconfigurations/mine
- sleep: 3
- get: flowschemas/mine
- kubectl: get flowschemas
- kubectl: get prioritylevelconfigurations
accept:
  "conditions|kubectl get flowschemas › .*(lost|mine)": kubelab keeps flow schemas and never acts on them
