kind: Question
title: What if I release without a readiness probe?
ask: web needs 15 seconds to start, and has no readiness probe. What happens to its requests during a rollout?
start:
  nodes: 1
  apply: [unprobed.yaml]
  do: |
    skip 1m
    load http://web/ 5
    skip 3s
then: |
  kubectl set image deployment web app=kubelab/http:2
  skip 12s
evidence:
- kubectl exec deploy/web -- curl -sS http://web/
- kubectl get pods
options:
- say: The old pod answers them.
  when: {shows: '0/1', lacks: 'curl: '}
  because: The old pod goes as soon as the new one is Ready, and without a probe that is almost at once.
- say: They wait in the Service's queue.
  when: {shows: '1/1', lacks: '0/1|curl: '}
  because: A Service has no queue. It sends each connection to a Ready pod, whether or not the program listens yet.
- say: They reach the new pod, and fail.
  when: {shows: 'Failed to connect.*1/1'}
  because: The new pod counts as Ready, so it replaces the old one before its program listens.
conclusion: Without a readiness probe, a pod counts as Ready as soon as its containers run.
try: Type `kubectl rollout status deployment web`. Has Kubernetes noticed a problem?
