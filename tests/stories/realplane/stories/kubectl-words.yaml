about: What kubectl prints for everyday commands
steps:
- kubectl: create deployment web --image=nginx --replicas=2 --port=80
- kubectl: expose deployment web --port=8080 --target-port=80 --name=front
- kubectl: run bare --image=nginx --labels=a=b,tier=x --env=K=V --port=80
- kubectl: run job --image=busybox --restart=Never --dry-run=client -o yaml -- sh -c "exit 0"
- kubectl: wait --for=condition=Available deployment/web --timeout=60s
- kubectl: get all
- kubectl: get pods -L tier --sort-by=.metadata.name
- kubectl: get deployment web -o yaml
- kubectl: get deployments -o custom-columns=NAME:.metadata.name,WANT:.spec.replicas,NO:.spec.nothing
- kubectl: get pods -l 'tier in (x)' -o name
- kubectl: get pods --field-selector=status.phase=Running --no-headers
- kubectl: get pod bare nobody
- kubectl: get nothing
- kubectl: get deploy/web svc/front
- kubectl: describe deployment web
- kubectl: describe service front
- kubectl: set image deployment/web nginx=nginx:1.28 --record
- kubectl: rollout history deployment/web --revision=2
- kubectl: annotate deployment web kubernetes.io/change-cause="try it"
- kubectl: rollout history deployment/web
- kubectl: set env deployment/web A=B C-
- kubectl: set env deployment/web --list
- kubectl: set serviceaccount deployment web default
- kubectl: set selector service front x=y
- kubectl: label pods --all seen=yes
- kubectl: scale deployment/web --replicas=3 --current-replicas=7
- kubectl: create secret generic s --from-literal=p=q
- kubectl: describe secret s
- kubectl: create quota q --hard=pods=9
- kubectl: create service nodeport np --tcp=80:8080
- kubectl: apply -f it.yaml
  files: {it.yaml: [{apiVersion: v1, kind: ConfigMap, metadata: {name: m}, data: {a: b}}, {apiVersion: v1, kind: Service, metadata: {name: bad}, spec: {ports: [{port: 0}]}}]}
- kubectl: apply -f it.yaml
  files: {it.yaml: {apiVersion: v1, kind: ConfigMap, metadata: {name: m}, data: {a: b}}}
- kubectl: apply view-last-applied configmap m
- kubectl: replace -f it.yaml
  files: {it.yaml: {apiVersion: v1, kind: ConfigMap, metadata: {name: nope}, data: {a: b}}}
- kubectl: delete configmap m nope
- kubectl: delete pod bare --grace-period=0 --force
- kubectl: explain pod.spec.containers.ports
- kubectl: api-resources --api-group=apps
- kubectl: delete deployment,service --all
