kind: Question
title: What if the controllers are down?
ask: You stop the controller manager and delete a pod of web. How many of its 3 pods are left?
start: {apply: [web.yaml]}
then: |
  stop controller-manager
  kubectl delete $(kubectl get pods -o jsonpath=pod/{.items[0].metadata.name}) --wait=false
  skip 40s
options:
- say: The deletion waits, so 3 pods are left.
  when: {always_ready: app=web, pods: 3}
  because: Deleting a pod takes only the API server and the pod's kubelet.
- say: The pod is not replaced, so 2 are left.
  when: {kubectl: get pods -o name, count: 2}
  because: The kubelet stops the pod as usual, but the loop that would notice the gap is not running.
- say: All pods stop without their controller.
  when: {kubectl: get pods -o name, count: 0}
  because: Kubelets keep pods running. Controllers are needed only when something has to change.
try: Type `start controller-manager`. It missed the deletion, so will it notice?
