kind: Question
title: What if I delete a pod that keeps crashing?
ask: The container of search is killed for exceeding its memory limit. Does deleting its pod help?
start:
  nodes: 1
  apply: [search.yaml]
  do: skip 1m
then: |
  kubectl delete pod -l app=search
  skip 30s
evidence:
- kubectl get pods
options:
- say: Yes, the new pod keeps running.
  when: {shows: '1/1 +Running +0'}
  because: A new pod starts with empty memory, but the program soon needs as much as before.
- say: No, the new pod is killed too.
  when: {shows: 'OOMKilled|CrashLoopBackOff'}
  because: The ReplicaSet creates the new pod from the same template, with the same limit.
- say: No, the pod is not replaced.
  when: {shows: No resources}
  because: The ReplicaSet replaces a deleted pod, whether or not it was healthy.
conclusion: A new pod has the same settings as the old one, so it fails in the same way.
try: Type `kubectl set resources deployment search --limits=memory=128Mi`, `skip 1m` and `kubectl get pods`.
