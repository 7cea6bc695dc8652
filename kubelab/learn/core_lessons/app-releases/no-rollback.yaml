kind: Question
title: What if a rollout misses its deadline?
ask: You release an image that does not exist, and the rollout's deadline is 10 minutes. What do you find after 11?
start:
  nodes: 1
  apply: [web.yaml]
  do: kubectl rollout status deployment web
then: |
  kubectl set image deployment web app=kubelab/http:no-such-tag
  skip 11m
evidence:
- kubectl rollout status deployment web --watch=false
- kubectl get pods
options:
- say: The rollout is still stuck.
  when: {shows: 'exceeded its progress deadline.*Running', count: 4}
  because: At the deadline, the Deployment controller only reports the failure. The old pod keeps serving.
- say: The rollout has been undone.
  when: {shows: successfully, lacks: Pull}
  because: The template is your desired state, and the Deployment controller does not change it for you.
- say: The old pod has been deleted.
  when: {shows: Pull, lacks: Running}
  because: The deadline forces nothing. The old pod stays until a new one is Ready.
conclusion: Kubernetes reports a failed rollout, but never rolls it back.
try: Type `kubectl rollout undo deployment web`, and press End. Is the old pod touched?
