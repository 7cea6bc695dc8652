kind: Question
title: What if I forbid a kind of pod that is already running?
ask: tool has one privileged pod. You enforce the baseline level, and scale tool to 2. How many of its pods run afterward?
start:
  nodes: 2
  do: |
    kubectl create namespace news
    kubectl apply -f tool.yaml
    settle
then: |
  kubectl label namespace news pod-security.kubernetes.io/enforce=baseline
  kubectl scale deployment tool -n news --replicas=2
  skip 10s
evidence:
- kubectl get deployment tool -n news
- kubectl describe replicaset -n news | tail -1
options:
- say: Zero, because the old pod is evicted.
  when: {shows: 'tool +0/2'}
  because: Admission checks requests to the API server. It warns about an existing pod, but does nothing to it.
- say: One, because only new pods are checked.
  when: {shows: 'tool +1/2.*violates PodSecurity'}
  because: The old pod was admitted before the label existed. The API server refuses the second one.
- say: Two, because tool was admitted earlier.
  when: {shows: 'tool +2/2'}
  because: The level is enforced on each pod when it is created, however old its Deployment is.
conclusion: Pod Security refuses new pods, and leaves running pods alone.
try: Type `kubectl delete pods -n news -l app=tool`, and press End. Does the pod come back?
