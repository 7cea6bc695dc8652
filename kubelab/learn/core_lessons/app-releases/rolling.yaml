kind: Question
title: What if a new version starts slowly?
ask: You release version 2, whose pod needs 15 seconds to pass its readiness probe. When is the old pod deleted?
start:
  nodes: 1
  apply: [web.yaml]
  # The node pulls the new image beforehand, which shortens the story.
  do: |
    kubectl run pull --image=kubelab/http:2
    skip 20s
    kubectl delete pod pull
    skip 1m
    load http://web/ 5
    skip 3s
then: |
  kubectl set image deployment web app=kubelab/http:2
  skip 30s
evidence:
- kubectl describe deployment web | tail -2
options:
- say: At once, to make room for the new pod.
  when: {shows: 'from 1 to 0.*from 0 to 1'}
  because: That is the Recreate strategy. A rolling update of one replica adds the new pod first.
- say: Once the new pod has passed its probe.
  when: {shows: ' 3\ds .*from 0 to 1.* 1\ds .*from 1 to 0'}
  because: The Deployment controller scales the old ReplicaSet down only when the new pod is Ready.
- say: Once the new container is running.
  when: {shows: ' 3\ds .*from 0 to 1.* [23]\ds .*from 1 to 0'}
  because: Running is not enough. The ages of these events show that the controller waited for the probe.
conclusion: A rollout waits for new pods to be Ready, so the readiness probe sets its pace.
try: Type `kubectl get replicasets -o wide`. What is left of version 1?
