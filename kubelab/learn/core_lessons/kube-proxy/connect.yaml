kind: Task
title: Connect two apps
text: |
  The app `shop` calls the address in its variable `API_SERVICE_HOST`, on port 80. The pods of `api` listen on port 8080.
  Create a Service that connects the two, and make sure that `shop` finds it. Do not set the variable yourself.
start:
  nodes: 2
  do: |
    kubectl create deployment api --image=kubelab/http:1 --replicas=2
    kubectl create deployment shop --image=nginx:1.27
    settle
checks:
- that: port 80 of the Service api leads to a pod
  curl: http://api/
  from: app=shop
  gives: api-
- that: the running shop has the variable
  kubectl: exec deployment/shop -- printenv API_SERVICE_HOST
  matches: '\d'
- that: the variable comes from the kubelet
  kubectl: get deployment shop -o jsonpath={.spec.template}
  lacks: API_SERVICE_HOST
- that: the Deployment api is unchanged
  same: deployment/api
hints:
- The Service's name decides the variable's name, and its targetPort must be the pods' port. When does a container get its variables?
- Type `kubectl expose deployment api --port=80 --target-port=8080`.
- Only a new container gets the variable. Click the pod of shop, and choose Delete.
solution: |
  kubectl expose deployment api --port=80 --target-port=8080
  kubectl delete pods -l app=shop
alternatives:
- |
  kubectl expose deployment api --port=80 --target-port=8080
  kubectl rollout restart deployment shop
cheats:
- kubectl expose deployment api --port=80 --target-port=8080
- |
  kubectl expose deployment api --port=80
  kubectl delete pods -l app=shop
- |
  kubectl expose deployment api --port=80 --target-port=8080 --cluster-ip=10.96.0.80
  kubectl set env deployment shop API_SERVICE_HOST=10.96.0.80
- |
  kubectl expose deployment api --port=80
  kubectl set env deployment api PORT=80
  kubectl delete pods -l app=shop
