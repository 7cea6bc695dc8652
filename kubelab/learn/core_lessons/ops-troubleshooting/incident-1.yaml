kind: Task
title: Incident 1
view: terminal
minutes: 10
vary: {app: [cart, basket, checkout], port: [80a, 8O80, "80 80"]}
text: |
  Users report: “Nothing loads from `$app` anymore. It was fine yesterday.”

  Their request is `kubectl exec client -- curl -sS $app`. Find the faulty setting, and correct it instead of removing or bypassing it.
start:
  nodes: 2
  apply: [configured-app.yaml]
  do: |
    kubectl run client --image=nicolaka/netshoot -- sleep infinity
    kubectl rollout status deployment $app
    kubectl patch configmap $app -p '{"data": {"PORT": "$port"}}'
    kubectl delete replicaset -l app=$app
    skip 4m
checks:
- that: the users' request succeeds
  curl: http://$app/
  from: client
  times: 5
- that: it still succeeds if any one pod is lost
  after: |
    kubectl cordon node-1 node-2
    kubectl delete $(kubectl get pods -l app=$app -o jsonpath=pod/{.items[0].metadata.name}) --now
    skip 5
  curl: http://$app/
  from: client
  times: 5
  hint: The app needs two ready pods, so that one can serve while the other is replaced. Look at `kubectl get deployment $app`.
- that: the setting is corrected, not removed or bypassed
  after: |
    kubectl patch configmap $app --type=json -p '[{"op": "remove", "path": "/data/PORT"}, {"op": "add", "path": "/data/PORT", "value": "9090"}]'
    kubectl delete pod -l app=$app
    skip 1m
  kubectl: logs service/$app
  matches: 9090
  hint: The Service's pods must still take their port from the ConfigMap `$app`, so correct the value there. If you have changed the Deployment, `kubectl rollout undo` takes that back.
hints:
- Begin with `kubectl get pods`. Are the app's pods running, and how often have they restarted?
- A program that exits usually says why. Read its log, and then find out with `kubectl describe pod NAME` where it gets that value.
- The port comes from the ConfigMap `$app`, where it should be `"8080"`, with the quotes. A container reads its variables only when it starts, so replace the pods after you have edited the ConfigMap.
solution: |
  kubectl logs deployment/$app
  kubectl get configmap $app -o yaml
  kubectl patch configmap $app -p '{"data": {"PORT": "8080"}}'
  kubectl rollout restart deployment $app
alternatives:
- |
  kubectl patch configmap $app -p '{"data": {"PORT": "8080"}}'
  kubectl delete pod -l app=$app
- |
  kubectl patch configmap $app -p '{"data": {"PORT": "8080"}}'
  skip 6m
cheats:
- |
  kubectl patch configmap $app -p '{"data": {"PORT": null}}'
  kubectl rollout restart deployment $app
- kubectl rollout restart deployment $app
- kubectl set env deployment $app PORT=8080
- |
  kubectl patch deployment $app --type=json -p '[{"op": "remove", "path": "/spec/template/spec/containers/0/envFrom"}]'
- |
  kubectl patch configmap $app -p '{"data": {"PORT": "80"}}'
  kubectl rollout restart deployment $app
