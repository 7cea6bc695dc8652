kind: Question
title: What if I add an autoscaler to a busy app?
ask: web's only pod uses about 120% of its CPU request, and the target is 50%. How many pods will web get?
files: [hpa.yaml]
start:
  nodes: 2
  apply: [web.yaml, service.yaml]
  do: |
    load http://web/ 6
    skip 45s
then: |
  kubectl apply -f hpa.yaml
  skip 1m
evidence:
- kubectl get deployment web
options:
- say: Two pods in all.
  when: {shows: 'web +2/2'}
  because: Two pods would each use about 60% of their request, which is still above the target.
# Clients arrive at random, so a single measurement can call for a fourth pod.
- say: Three or four pods.
  when: {shows: 'web +(3/3|4/4)'}
  because: Three pods share the work at about 40% each. That is the smallest number that meets the target.
- say: Five pods, the maximum.
  when: {shows: 'web +5/5'}
  because: The maximum is only a bound. The controller calculates how many pods the load needs.
conclusion: The autoscaler adds enough pods to bring their average use down to the target.
try: Type `set_rate 20` for 20 calls a second, and press End. Can the autoscaler still meet its target?
