kind: Question
title: What if a pod's Secret is missing?
ask: The pod app mounts the Secret db, which does not exist. What happens to the pod?
view: node
subject: {pod: app}
files: [app.yaml]
start: {nodes: 1}
then: |
  kubectl apply -f app.yaml
  skip 10s
options:
- say: The API server refuses the pod.
  when: {kubectl: get pod app, fails: not found}
  because: It does not check that the Secret exists.
- say: It starts with an empty directory.
  when: {kubectl: get pod app, matches: Running}
  because: That happens only if the manifest marks the Secret as optional.
- say: It waits, and no container starts.
  when: {kubectl: get pod app, matches: 0/2 +ContainerCreating}
  because: The volumes come first, so the kubelet goes no further. It keeps trying to mount the Secret.
try: Type `kubectl create secret generic db --from-literal=password=x`, and press End.
