kind: Question
title: What if I spread over zones?
ask: store must spread evenly, and zone b has only node-3. It has 2 pods in zone a and 1 in zone b. Where does a fourth go?
view: scheduler
files: [store.yaml]
start:
  do: |
    kubectl label node node-1 node-2 topology.kubernetes.io/zone=a --overwrite
    kubectl label node node-3 topology.kubernetes.io/zone=b --overwrite
    kubectl apply -f store.yaml
    settle
then: |
  kubectl scale deployment store --replicas=4
  settle
options:
- say: To zone a, which has more room.
  when: {kubectl: get pods --field-selector=spec.nodeName!=node-3 -o name, count: 3}
  because: Zone a would lead by 2 pods, and maxSkew allows 1. Its nodes are filtered out before room counts.
- say: To node-3, so each zone has 2.
  when: {kubectl: get pods --field-selector=spec.nodeName=node-3 -o name, count: 2}
  because: The constraint counts pods for each zone, not for each node, so node-3 gets as many as the other two together.
try: Type `kubectl scale deploy store --replicas=10`. Do all fit?
