kind: Question
title: What if I delete a Deployment's pod?
ask: The Deployment web has 3 pods, and you delete one. What happens next?
start: {apply: [web.yaml]}
then: |
  kubectl delete $(kubectl get pods -o jsonpath=pod/{.items[0].metadata.name}) --wait=false
  skip 40s
options:
- say: web goes on with 2 pods.
  when: {kubectl: get pods -o name, count: 2}
  because: You deleted a pod, but web still asks for 3, and its controller keeps comparing the two numbers.
- say: The kubelet restarts the same pod.
  when: {kubectl: "get pods -o jsonpath={..restartCount}", matches: "1"}
  because: A kubelet restarts containers, but a deleted pod is gone for good.
- say: A new pod with a new name appears.
  when: {kubectl: get events --field-selector=reason=SuccessfulCreate -o name, count: 4}
  because: The ReplicaSet controller wants 3 pods and counts 2, so it creates one. It does not care why one is missing.
try: Type `kubectl delete replicaset -l app=web`. Which controller repairs that?
