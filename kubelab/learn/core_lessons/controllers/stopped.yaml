kind: Question
title: What if the controllers are down?
ask: You stop the controller manager and scale web from 3 pods to 5. What happens?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    settle
then: |
  stop controller-manager
  kubectl scale deployment web --replicas=5
  skip 30s
options:
- say: kubectl reports an error.
  when: {result: 2, fails: true}
  because: kubectl talks only to the API server, which stores the new number whether or not a controller is running.
- say: The change is stored, but 3 pods run.
  when: {kubectl: get pods -o name, count: 3}
  because: The desired state is now 5, but the loops that would notice the gap are not running.
- say: All pods stop without their controller.
  when: {kubectl: get pods -o name, count: 0}
  because: Kubelets keep pods running. Controllers are needed only when something has to change.
try: Type `start controller-manager`. It missed your command, so will it notice?
