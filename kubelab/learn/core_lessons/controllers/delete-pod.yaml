kind: Question
title: What if I delete a Deployment's pod?
ask: The Deployment web has 3 pods, and you delete one. What happens next?
start: {apply: [web.yaml]}
then: |
  kubectl delete $(kubectl get pods -o jsonpath=pod/{.items[0].metadata.name}) --wait=false
  skip 40s
evidence:
- kubectl get pods
- kubectl get events --field-selector=reason=Killing
options:
- say: web goes on with 2 pods.
  when: {shows: Running, lacks: '(Running.*){3}'}
  because: You deleted a pod, but web still asks for 3, and its controller keeps comparing the two numbers.
- say: web restarts the same pod.
  when: {shows: 'Running +1\s'}
  because: A kubelet restarts containers, but a deleted pod is gone for good.
- say: web gets a new third pod.
  when: {shows: '(Running +0 .*){3}'}
  because: The ReplicaSet controller wants 3 pods and counts 2, so it creates one. It does not care why one is missing.
conclusion: Deleting a pod does not change how many pods its Deployment wants.
try: Type `kubectl delete replicaset -l app=web`. Which controller repairs that?
