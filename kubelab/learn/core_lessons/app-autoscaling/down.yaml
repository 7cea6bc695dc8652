kind: Question
title: What if the traffic stops?
ask: The autoscaler has grown web to 3 pods, and all traffic stops. How many pods are left after two minutes?
start:
  nodes: 2
  apply: [web.yaml, service.yaml]
  do: |
    load http://web/ 6
    skip 45s
    kubectl apply -f hpa.yaml
    skip 1m
then: |
  stop_load
  skip 2m
evidence:
- kubectl get hpa web
- kubectl get deployment web
options:
- say: None, because there is no work.
  when: {shows: 'web +0/0'}
  because: The autoscaler never goes below minReplicas, which is 1.
- say: One, which is the minimum.
  when: {shows: 'web +1/1'}
  because: It will get there, but only after the use has been low for five minutes.
- say: All three, although they are idle.
  when: {shows: 'web +3/3'}
  because: The autoscaler keeps the highest number that it has calculated in the last five minutes.
conclusion: The autoscaler adds pods quickly, but waits five minutes before it removes them.
try: Type `skip 4m`. How many pods are left now?
