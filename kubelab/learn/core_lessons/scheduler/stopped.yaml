kind: Question
title: What if the scheduler is down?
ask: You stop the scheduler and scale web from 3 pods to 5. What happens to the two new pods?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    settle
then: |
  stop scheduler
  kubectl scale deployment web --replicas=5
  skip 30s
options:
- say: The new pods are never created.
  when: {kubectl: get pods -o name, count: 3}
  because: The ReplicaSet controller creates pods. The scheduler only chooses their nodes.
- say: The new pods exist, but stay Pending.
  when: {kubectl: get pods --field-selector=spec.nodeName= -o name, count: 2}
  because: The ReplicaSet controller creates them, but no kubelet starts a pod until it is bound to its node.
- say: Idle kubelets pick the new pods up.
  when: {kubectl: get pods --field-selector=status.phase=Running -o name, count: 5}
  because: A kubelet watches only the pods that are already bound to its own node.
try: Type `start scheduler`. Do you have to scale again?
