kind: Question
title: What if autoscaled pods have no requests?
ask: web's pod is just as busy, but has no CPU request. What does an autoscaler with a target of 50% do?
files: [hpa.yaml]
start:
  nodes: 2
  apply: [web/deployment.yaml, service.yaml]
  do: |
    load http://web/ 6
    skip 45s
then: |
  kubectl apply -f hpa.yaml
  skip 45s
evidence:
- kubectl get hpa web
options:
- say: It aims for 50% of one CPU.
  when: {shows: '%/50% +1 +5 +[2-5]'}
  because: The percentage is always of the pods' request, and the autoscaler assumes no default.
- say: It aims for 50% of the node.
  when: {shows: '%/50% +1 +5 +1'}
  because: The size of the node plays no part. The percentage is of the pods' request.
- say: It reports an error, and does not scale.
  when: {shows: '<unknown>/50% +1 +5 +1'}
  because: The pod's use is known, but there is no request to divide it by.
conclusion: Without a CPU request, the autoscaler cannot calculate utilization, and does not scale.
try: Type `kubectl set resources deployment web --requests=cpu=500m`, and then `skip 2m`.
