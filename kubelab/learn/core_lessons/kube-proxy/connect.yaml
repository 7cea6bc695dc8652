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
- that: a Service with the right name leads from port 80 to the pods of api
  curl: http://api/
  from: app=shop
  gives: api-
  times: 12
  report: services
  hint: >-
    The variable is named after its Service, so that must be called `api` and select the pods of `api`. With `kubectl expose deployment`, `--port` is
    what clients use, and `--target-port` is where the pods listen. If `kubectl describe services` shows a wrong one, delete that Service first.
- that: the running shop reaches api at the address in its variable
  # Of several pods, the oldest is the one that can have missed the Service.
  kubectl: >-
    exec $(kubectl get pods -l app=shop --sort-by=.metadata.creationTimestamp -o jsonpath={.items[0].metadata.name})
    -- sh -c 'curl -sS -m 5 http://${API_SERVICE_HOST:?is not set}/'
  matches: api-
  report: pods -l app=shop {.spec.enableServiceLinks}
  hint: >-
    A container gets these variables only when it starts, so a pod that is older than the Service lacks the right address. Replace the pod of `shop`,
    and leave the Service as it is. A Service without a ClusterIP gives no variables.
- that: the variable is not set by hand
  after: |
    kubectl delete service api --ignore-not-found
    kubectl delete pods -l app=shop
    skip 20s
  kubectl: exec deployment/shop -- sh -c 'echo API_SERVICE_HOST=$API_SERVICE_HOST'
  says: API_SERVICE_HOST=
  hint: >-
    Remove your own variable with `kubectl set env deployment shop API_SERVICE_HOST-`. The kubelet sets it in every pod that starts after the Service
    exists.
- that: the pods of api still listen on port 8080
  curl: http://localhost:8080/
  from: app=api
  hint: >-
    Undo your change to the Deployment `api` with `kubectl rollout undo`, and give the Service the `targetPort` 8080 instead.
hints:
- A Service's name decides the names of its variables. Which name would give API_SERVICE_HOST?
- A Service has one port for its clients and another for its pods. `kubectl expose --help` lists the options for both.
- Type `kubectl exec deployment/shop -- env`. When does a container get its variables?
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
