kind: Task
title: Put nginx in front
text: Run an nginx pod with a Service `front` that passes requests to `api`.
start:
  nodes: 1
  do: |
    kubectl run api --image=kubelab/http:1 --port=8080 --expose
    kubectl run client --image=busybox -- sleep infinity
    settle
checks:
- that: api answers through front
  curl: http://front/
  from: client
  gives: api
solution: |
  kubectl create configmap front --from-literal=default.conf='upstream pool { server api:8080; server localhost:8081 backup; } server { listen 80; location / { proxy_pass http://pool; } }'
  kubectl run front --image=nginx --overrides='{"spec":{"volumes":[{"name":"conf","configMap":{"name":"front"}}],"containers":[{"name":"front","image":"nginx","volumeMounts":[{"name":"conf","mountPath":"/etc/nginx/conf.d"}]}]}}'
  kubectl expose pod front --port=80
