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
evidence:
- 2
- kubectl get pods
options:
- say: The change is refused, and 3 pods run.
  when: {result: 2, fails: true}
  because: kubectl talks only to the API server, which stores the new number whether or not a controller is running.
- say: The change is stored, and 3 pods run.
  when: {shows: '(Running.*){3}', count: 4}
  because: The desired state is now 5, but the loops that would notice the gap are not running.
- say: The change is stored, but all pods stop.
  when: {shows: '^', lacks: Running}
  because: Kubelets keep pods running. Controllers are needed only when something has to change.
conclusion: Without the controller manager, running pods carry on, but nothing closes a gap.
try: Type `start controller-manager`, and press End. It missed your command, so will it notice?
