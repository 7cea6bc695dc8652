kind: Question
title: What if one of two servers dies?
ask: There are two API servers, and the first one stops. Can you still scale web from 3 pods to 4?
start:
  with: {apiservers: 2}
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    settle
then: |
  stop apiserver-1
  kubectl scale deployment web --replicas=4
  skip 30s
options:
- say: Yes, right away.
  when: {kubectl: get pods --field-selector=status.phase=Running -o name, count: 4}
  because: API servers keep no state of their own. All of them serve at once, and clients reconnect to one that is left.
- say: Only after an election.
  when: {result: 2, fails: true}
  because: etcd, the scheduler and the controller manager have leaders. API servers need none, because they keep no state.
- say: No, web was stored in the first one.
  when: {kubectl: get deployment web, fails: not found}
  because: Every object is stored in etcd, which all API servers share.
try: Type `stop apiserver-2`, and scale again.
