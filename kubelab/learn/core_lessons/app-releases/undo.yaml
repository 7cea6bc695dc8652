kind: Question
title: What if I undo a release that changed a ConfigMap?
ask: A release took web from version 1 to 2, and its ConfigMap from blue to red. What do the pods have after an undo?
start:
  nodes: 2
  apply: [colors.yaml]
  do: |
    settle
    kubectl patch configmap settings -p '{"data": {"color": "red"}}'
    kubectl set image deployment web app=kubelab/http:2
    skip 30s
then: |
  kubectl rollout undo deployment web
  skip 30s
evidence:
- kubectl describe deployment web | grep Image
- kubectl exec deploy/web -- printenv COLOR
options:
- say: They have version 1 and blue.
  when: {shows: 'http:1\s+blue'}
  because: The old template holds only the ConfigMap's name. Its pods are new, and read what the ConfigMap says now.
- say: They have version 2 and blue.
  when: {shows: 'http:2\s+blue'}
  because: The image is part of the pod template, so it goes back. The ConfigMap is a separate object, so it does not.
- say: They have version 1 and red.
  when: {shows: 'http:1\s+red'}
  because: The image is part of the pod template, but the ConfigMap's contents are not.
conclusion: A rollback restores the pod template, and leaves the app's other objects as they are.
try: Type `kubectl rollout history deployment web`. What has become of revision 1?
