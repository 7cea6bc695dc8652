kind: Task
title: Incident 3
view: terminal
minutes: 10
vary: {app: [rates, prices, quotes]}
text: |
  Users report: “We cannot reach `$app`. Its team says that they have not changed anything for weeks.”

  Their request is `kubectl exec client -- curl -sS $app`. Find the faulty setting, and correct it instead of removing or bypassing it.
start:
  nodes: 2
  apply: [probed-app.yaml]
  do: |
    kubectl run client --image=nicolaka/netshoot -- sleep infinity
    kubectl rollout status deployment $app
    kubectl scale deployment coredns -n kube-system --replicas=0
    skip 5m
checks:
- that: the users' request succeeds
  curl: http://$app/
  from: client
  times: 5
- that: it still succeeds if any one pod is lost
  after: |
    kubectl cordon node-1 node-2
    kubectl delete $(kubectl get pods -l app=$app -o jsonpath=pod/{.items[0].metadata.name}) --now
    kubectl delete -n kube-system $(kubectl get pods -n kube-system -l k8s-app=kube-dns -o jsonpath=pod/{.items[0].metadata.name}) --now
    skip 5
  curl: http://$app/
  from: client
  times: 5
  hint: Every part that the request depends on needs a second pod. That goes for the app, and for the cluster's DNS server.
- that: the setting is corrected, not removed or bypassed
  after: |
    kubectl run another-client --image=nicolaka/netshoot -- sleep infinity
    skip 1m
  curl: http://$app/
  from: another-client
  hint: Your repair must work for a new client too. Repair the cluster's DNS server, instead of the pod `client`.
hints:
- Read the request's error. Then send the same request to the Service's ClusterIP, which `kubectl get services` shows. Which link did you skip?
- Every pod looks up names at the cluster's DNS server, which runs in the namespace `kube-system`. Are its pods there?
- The Deployment `coredns` in `kube-system` manages those pods. Look at its number of replicas, and scale it.
solution: |
  kubectl get deployment coredns -n kube-system
  kubectl scale deployment coredns -n kube-system --replicas=2
  kubectl rollout status deployment coredns -n kube-system
alternatives:
- |
  kubectl patch deployment coredns -n kube-system -p '{"spec": {"replicas": 3}}'
cheats:
- kubectl rollout restart deployment $app
- kubectl rollout restart deployment coredns -n kube-system
- kubectl scale deployment coredns -n kube-system --replicas=1
