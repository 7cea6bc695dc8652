kind: Question
title: What if the controllers stop?
ask: You stop the controller manager and delete a pod of web. How many of its 3 pods are left?
start: {apply: [web.yaml]}
then: |
  stop controller-manager
  kubectl delete $(kubectl get pods -o jsonpath=pod/{.items[0].metadata.name}) --wait=false
  skip 40s
options:
- say: 3, because the deletion has to wait.
  when: {always_ready: app=web, pods: 3}
  because: Deleting a pod takes only the API server and the pod's kubelet.
- say: 2, because nothing replaces it.
  when: {kubectl: get pods -o name, count: 2}
  because: The kubelet stops the pod as usual, but the loop that would notice the gap is not running.
- say: None, because web has no controller.
  when: {kubectl: get pods -o name, count: 0}
  because: Kubelets keep pods running. Controllers are needed only when something has to change.
try: Type `start controller-manager`. It missed the deletion, so will it notice?
