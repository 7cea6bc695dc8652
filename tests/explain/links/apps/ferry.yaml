# A Gateway and its route, a pod without a controller, a claim, and affinity between pods.
addons: [gateway]
prepare: |
  kubectl label nodes --all harbor=west
  kubectl run client --image=curlimages/curl -- sleep infinity
words: [timetable, cargo, hold, captain, harbor, tickets, gangway, terminal, plain, deck, island]
edits:
- [dropped, Pod, spec.containers.0.ports.0.name, null, gangway]
- [unit, PersistentVolumeClaim, spec.resources.requests.storage, 2Gi, 2G]
trials:
- [kubectl exec client -- curl -sS -m 3 http://tickets/, hello]
- ["curl -sS -m 3 -H 'Host: island.example.com' http://$(kubectl get gateway -A -o jsonpath='{.items[0].status.addresses[0].value}')/", hello]
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: below}
spec: {storageClassName: hold, capacity: {storage: 2G}, accessModes: [ReadWriteOnce], hostPath: {path: /mnt}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: cargo}
spec: {storageClassName: hold, accessModes: [ReadWriteOnce], resources: {requests: {storage: 2G}}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: timetable}, data: {FIRST: "6"}}
---
apiVersion: v1
kind: Pod
metadata: {name: ferry, labels: {crew: captain, place: deck}}
spec:
  volumes: [{name: data, persistentVolumeClaim: {claimName: cargo}}]
  containers:
  - name: echo
    image: hashicorp/http-echo
    args: ["-text=hello"]
    ports: [{name: gangway, containerPort: 5678}]
    envFrom: [{configMapRef: {name: timetable}}]
    volumeMounts: [{name: data, mountPath: /data}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: pilot}
spec:
  selector: {matchLabels: {app: pilot}}
  template:
    metadata: {labels: {app: pilot}}
    spec:
      affinity:
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - {topologyKey: harbor, labelSelector: {matchLabels: {crew: captain}}}
      containers: [{name: web, image: nginx}]
---
apiVersion: v1
kind: Service
metadata: {name: tickets}
spec: {selector: {place: deck}, ports: [{port: 80, targetPort: gangway}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: terminal}
spec: {gatewayClassName: nginx, listeners: [{name: plain, port: 80, protocol: HTTP}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: crossing}
spec:
  parentRefs: [{name: terminal, sectionName: plain}]
  hostnames: [island.example.com]
  rules: [{backendRefs: [{name: tickets, port: 80}]}]
