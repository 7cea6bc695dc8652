kind: Question
title: What if the traffic stops?
ask: The autoscaler has grown web to 3 pods, and all traffic stops. When is web back to 1 pod?
view: traffic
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
  skip 6m
evidence:
- kubectl events --for hpa/web | tail -1
options:
- say: Not until you scale it yourself.
  when: {shows: 'New size: [2-5]'}
  because: The autoscaler works in both directions, down to minReplicas.
- say: Within a minute.
  when: {shows: '^5m[^\n]*New size: 1'}
  because: The autoscaler sees the drop within a minute, but it waits in case the traffic returns.
- say: After about five minutes.
  when: {shows: '^\d+s [^\n]*New size: 1'}
  because: The autoscaler keeps the highest number that it has calculated in the last five minutes.
conclusion: The autoscaler adds pods quickly, but waits five minutes before it removes them.
try: Type `load http://web/ 6`, and then `skip 1m`. Does growing take as long?
