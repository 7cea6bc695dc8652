kind: Question
title: What if my image does not exist?
ask: The manifest names an image that does not exist. What does the API server do with it?
files: [hello.yaml]
start: {nodes: 2}
then: |
  kubectl apply -f hello.yaml
  skip 5s
evidence:
- 1
- kubectl get pods
- kubectl logs hello
options:
- say: It refuses the pod and reports an error.
  when: {result: 1, fails: no-such-version}
  because: The API server checks the object, but it never looks for the image. Only a node does that.
- say: It stores the pod and reports success.
  when: {result: 1, matches: created}
  because: Success means only that the object is stored. What becomes of it appears later, in its status.
- say: It waits for the pod and then times out.
  when: {result: 1, fails: timed out}
  because: The API server responds as soon as etcd has the object, before any node has heard of it.
conclusion: '"Created" means that an object is stored, not that it works.'
try: Type `kubectl get pod hello -o yaml`, and compare its spec with its status.
