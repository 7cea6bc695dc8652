kind: Task
title: Incident 2
view: terminal
minutes: 10
vary: {app: [mail, inbox, news]}
text: |
  Users report: “We get an error from `$app` every time. The developers say that their logs look normal.”

  Their request is `kubectl exec client -- curl -sS $app`. Find the faulty setting, and correct it instead of removing or bypassing it.
start:
  nodes: 2
  apply: [probed-app.yaml]
  do: |
    kubectl run client --image=nicolaka/netshoot -- sleep infinity
    kubectl rollout status deployment $app
    kubectl patch deployment $app --type=json -p '[{"op": "replace", "path": "/spec/template/spec/containers/0/readinessProbe/httpGet/path", "value": "/redy"}]'
    kubectl delete replicaset -l app=$app
    skip 3m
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
    kubectl scale deployment $app --replicas=0
    skip 40
    kubectl set env deployment $app START_DELAY=300
    kubectl scale deployment $app --replicas=2
    skip 1m
  kubectl: get endpointslices -l kubernetes.io/service-name=$app -o jsonpath={.items[*].endpoints[*].conditions.ready}
  says: false false
  hint: A pod that is still starting must get no requests. The Deployment needs its readiness probe, with the right path, and the Service must not publish pods that are not ready. `kubectl rollout undo` brings back a probe that you have removed.
hints:
- Begin with `kubectl get pods`, and read every column. A Service sends requests only to pods that are ready.
- Read the events in `kubectl describe pod NAME`, with the name of one pod. Which path does the readiness probe request, and what is the response?
- The app reports its readiness at `/ready`. Correct the path with `kubectl edit deployment $app`.
solution: |
  kubectl describe pod -l app=$app --show-events
  kubectl patch deployment $app --type=json -p '[{"op": "replace", "path": "/spec/template/spec/containers/0/readinessProbe/httpGet/path", "value": "/ready"}]'
  kubectl rollout status deployment $app
alternatives:
- |
  kubectl patch deployment $app --type=json -p '[{"op": "replace", "path": "/spec/template/spec/containers/0/readinessProbe", "value": {"httpGet": {"path": "/ready", "port": 8080}, "periodSeconds": 2, "failureThreshold": 1}}]'
cheats:
- kubectl rollout restart deployment $app
- |
  kubectl patch deployment $app --type=json -p '[{"op": "remove", "path": "/spec/template/spec/containers/0/readinessProbe"}]'
- |
  kubectl patch service $app -p '{"spec": {"publishNotReadyAddresses": true}}'
