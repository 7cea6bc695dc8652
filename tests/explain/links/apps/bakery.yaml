# A web app behind an Ingress, with mounted settings, node affinity and a numbered probe.
addons: [nginx]
prepare: |
  kubectl label node node-2 oven=stone
  kubectl taint node node-2 shift=early:NoSchedule
  kubectl run client --image=curlimages/curl -- sleep infinity
words: [recipes, flour, pantry, yeast, baker, oven, stone, shift, early, loaf, counter, 7070, 6060, crumb, bread]
edits:
- [dropped, Deployment, spec.template.spec.tolerations.0.value, null, early]
- [dropped, Deployment, spec.template.metadata.labels.kind, null, loaf]
- [dropped, Service, spec.ports.0.targetPort, null, 7070]
- [protocol, Service, spec.ports.0.protocol, UDP, TCP]
- [word, Deployment, spec.template.spec.tolerations.0.effect, NoExecute, NoSchedule]
trials:
- [kubectl exec client -- curl -sS -m 3 http://counter:6060/, hello]
- ["curl -sS -m 3 http://crumb.example.com/bread", hello]
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: baker}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: recipes}, data: {flour: rye}}
---
apiVersion: v1
kind: Service
metadata: {name: counter}
spec: {selector: {app: bakery, kind: loaf}, ports: [{port: 6060, targetPort: 7070, protocol: TCP}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: bakery}
spec:
  selector: {matchLabels: {app: bakery}}
  template:
    metadata: {labels: {app: bakery, kind: loaf}}
    spec:
      serviceAccountName: baker
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms: [{matchExpressions: [{key: oven, operator: In, values: [stone]}]}]
      tolerations: [{key: shift, value: early, effect: NoSchedule}]
      volumes:
      - {name: a, configMap: {name: recipes, items: [{key: flour, path: a}]}}
      - {name: b, projected: {sources: [{secret: {name: pantry, items: [{key: yeast, path: b}]}}]}}
      containers:
      - name: echo
        image: hashicorp/http-echo
        args: ["-text=hello", "-listen=:7070"]
        readinessProbe: {tcpSocket: {port: 7070}}
        volumeMounts: [{name: a, mountPath: /a}, {name: b, mountPath: /b}]
---
{apiVersion: v1, kind: Secret, metadata: {name: pantry}, stringData: {yeast: hunter2hunter2}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: door}
spec:
  ingressClassName: nginx
  rules:
  - host: crumb.example.com
    http: {paths: [{path: /bread, pathType: Prefix, backend: {service: {name: counter, port: {number: 6060}}}}]}
