# A StatefulSet with a claim template, a client behind an egress policy, and a ClusterRole.
prepare: |
  kubectl create namespace town
  kubectl label namespace default wing=north
  kubectl run reader -n town --image=curlimages/curl --labels=card=member -- sleep infinity
words: [shelving, catalog, wing, north, member, novels, browse, secrets, archivist, lending]
edits:
- [unit, PersistentVolume, spec.capacity.storage, 1G, 1Gi]
- [dropped, PersistentVolume, spec.storageClassName, null, shelving]
- [dropped, StatefulSet, spec.serviceName, null, catalog]
- [dropped, NetworkPolicy, spec.egress.0.ports.0.protocol, null, UDP]
- [protocol, NetworkPolicy, spec.egress.1.ports.0.protocol, UDP, TCP]
- [word, ClusterRole, rules.0.apiGroups.0, apps, '""']
- [word, RoleBinding, subjects.0.namespace, default, town]
trials:
- ["kubectl exec -n town reader -- curl -sS -m 30 http://library-0.catalog.default:5678/", hello]
- ["kubectl get secrets --as=system:serviceaccount:town:archivist && echo granted", granted]
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: stacks}
spec: {storageClassName: shelving, capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /mnt}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: library}
spec:
  serviceName: catalog
  replicas: 1
  selector: {matchLabels: {app: library}}
  template:
    metadata: {labels: {app: library, genre: novels}}
    spec:
      containers:
      - name: echo
        image: hashicorp/http-echo
        args: ["-text=hello"]
        ports: [{name: lending, containerPort: 5678}]
        volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {storageClassName: shelving, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Service
metadata: {name: catalog}
spec: {clusterIP: None, selector: {genre: novels}, ports: [{port: 5678}]}
---
{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: closed, namespace: town}, spec: {podSelector: {}, policyTypes: [Egress]}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: visits, namespace: town}
spec:
  podSelector: {matchLabels: {card: member}}
  policyTypes: [Egress]
  egress:
  - {to: [{namespaceSelector: {}}], ports: [{port: 53, protocol: UDP}]}
  - to: [{namespaceSelector: {matchLabels: {wing: north}}, podSelector: {matchLabels: {genre: novels}}}]
    ports: [{port: 5678, protocol: TCP}]
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: archivist, namespace: town}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: staff}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: browse}
subjects: [{kind: ServiceAccount, name: archivist, namespace: town}]
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: browse}, rules: [{apiGroups: [""], resources: [secrets], verbs: [list]}]}
