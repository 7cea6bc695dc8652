kind: Question
title: What if a pod loses its label?
ask: You remove the label app=web from one of web's 3 pods. How many pods run afterward?
start: {apply: [web.yaml]}
then: |
  kubectl label $(kubectl get pods -o jsonpath=pod/{.items[0].metadata.name}) app-
  skip 20s
options:
- say: 2, because the pod is deleted.
  when: {kubectl: get pods -o name, count: 2}
  because: A ReplicaSet releases a pod that no longer matches its selector. It does not delete it.
- say: 3, because the label is put back.
  when: {kubectl: get pods -o name, count: 3}
  because: A controller does not repair its pods. It only counts those that match its selector.
- say: 4, because the pod is replaced.
  when: {kubectl: get pods -o name, count: 4}
  because: The ReplicaSet counts only 2 matching pods and creates a third. The old one keeps running, without an owner.
try: Type `kubectl label pods --all app=web`. What happens to the fourth pod?
