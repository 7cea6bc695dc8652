kind: Question
title: What if a busy app's autoscaler has no controller?
ask: The controller manager is stopped, and you add the autoscaler to the busy app. What still happens?
files: [hpa.yaml]
start:
  nodes: 2
  apply: [web.yaml, service.yaml]
  do: |
    load http://web/ 6
    skip 45s
    stop controller-manager
    skip 1s
then: |
  kubectl apply -f hpa.yaml
  skip 1m
evidence:
- kubectl top pods
- kubectl get deployment web
options:
- say: CPU is measured, and replicas rises.
  when: {shows: 'web-\S+ +\d+m.*web +\d/[2-5]'}
  because: The autoscaler is only an object. The loop that sets replicas runs in the controller manager.
- say: CPU is measured, and replicas stays 1.
  when: {shows: 'web-\S+ +\d+m.*web +1/1'}
  because: The kubelet and metrics-server still measure, but no HPA controller reads it, so the map has no CPU bar.
- say: CPU is not measured, and replicas stays 1.
  when: {shows: 'web +1/1', lacks: 'web-\S+ +\d+m'}
  because: The kubelet and metrics-server do the measuring, and neither is part of the controller manager.
conclusion: Without the controller manager, the load is still measured, but nothing acts on it.
try: Type `start controller-manager`, and press End. How many pods does web get?
