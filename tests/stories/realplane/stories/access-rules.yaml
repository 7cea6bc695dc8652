about: Roles, what they allow, and who may not give away what they have not
steps:
- create:
  - {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: reader}, rules: [{apiGroups: [""], resources: [pods, pods/log], verbs: [get, list]}, {apiGroups: [apps], resources: [deployments], resourceNames: [web], verbs: [get, patch]}]}
  - {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: granter}, rules: [{apiGroups: [rbac.authorization.k8s.io], resources: [roles, rolebindings], verbs: [create, update, patch, get]}]}
  - {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: reader}, roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: reader}, subjects: [{kind: User, name: jane}, {kind: ServiceAccount, name: robot, namespace: $NS}]}
  - {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: granter}, roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: granter}, subjects: [{kind: User, name: jane}]}
  - {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: bad}, rules: [{apiGroups: [""], resources: [], verbs: []}, {nonResourceURLs: [/x], verbs: [get]}]}
  - {apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: sum.$NS}, aggregationRule: {clusterRoleSelectors: [{matchLabels: {into: $NS}}]}}
  - {apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: part.$NS, labels: {into: $NS}}, rules: [{apiGroups: [""], resources: [nodes], verbs: [get]}, {nonResourceURLs: [/healthz], verbs: [get]}]}
- sleep: 2
- get: clusterroles/sum.$NS
- create: {apiVersion: v1, kind: ConfigMap, metadata: {name: x}}
  user: jane
- create: {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: more}, rules: [{apiGroups: [""], resources: [pods, secrets], verbs: [get, list, delete]}]}
  user: jane
- create: {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: same}, rules: [{apiGroups: [""], resources: [pods], verbs: [get]}]}
  user: jane
- create: {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: admin}, roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: admin}, subjects: [{kind: User, name: jane}]}
  user: jane
- create: {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: none}, roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: nothing}, subjects: [{kind: User, name: jane}]}
  user: jane
- kubectl: auth can-i list pods --as=jane
- kubectl: auth can-i delete pods --as=jane
- kubectl: auth can-i patch deployments/web --as=jane
- kubectl: auth can-i --list --as=system:serviceaccount:$NS:robot
- kubectl: auth whoami --as=jane --as-group=dev
- kubectl: get pods --as=nobody
- kubectl: get deployment web --as=jane
- patch: rolebindings/reader
  to: {roleRef: {name: granter}}
- kubectl: create role cli --verb=get,list --resource=pods,deployments.apps --resource-name=a
- kubectl: create rolebinding cli --role=cli --user=joe --serviceaccount=$NS:x
- see: roles rolebindings
- kubectl: describe role cli
- kubectl: describe rolebinding reader
