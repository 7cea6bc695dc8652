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
evidence:
- kubectl get pod app
- kubectl describe pod app | tail -1
options:
- say: It is refused by the API server.
  when: {shows: NotFound}
  because: The API server does not check that the Secret exists.
- say: It starts with an empty directory.
  when: {shows: Running}
  because: That happens only if the manifest marks the Secret as optional.
- say: It waits without any container.
  when: {shows: '0/2 +ContainerCreating'}
  because: The volumes come first, so the kubelet goes no further. It keeps trying to mount the Secret.
conclusion: The pod waits at the first step that fails, and the kubelet keeps trying.
try: Type `kubectl create secret generic db --from-literal=password=x`, and press End.
