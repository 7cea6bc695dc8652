kind: Question
title: What if my manifest is invalid?
ask: You apply a Deployment whose selector does not match the labels of its own pods. What happens?
files: [mismatch.yaml]
start: {nodes: 3}
then: "! kubectl apply -f mismatch.yaml"
options:
- say: The API server refuses the manifest.
  when: {result: 1, fails: is invalid}
  because: The API server validates every object before it stores it, so etcd and the controllers never see this one.
- say: The Deployment is stored, but has no pods.
  when: {kubectl: get deployments -o name, count: 1}
  because: That can happen with a mistake that the API server cannot see. This one is in the manifest itself.
- say: The Deployment creates pods forever.
  when: {kubectl: get pods -o name, matches: web}
  because: It would, since it could never find its own pods. That is why the API server checks the selector.
try: Type `kubectl create deployment web --image=no-such-image`. Is that refused too?
