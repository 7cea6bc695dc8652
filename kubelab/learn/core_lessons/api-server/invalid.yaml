kind: Question
title: What if my manifest is invalid?
ask: You apply a Deployment whose selector does not match the labels of its own pods. What happens?
view: api_server
files: [mismatch.yaml]
start: {nodes: 3}
then: "! kubectl apply -f mismatch.yaml"
evidence:
- 1
- kubectl get deployments,pods
options:
- say: The Deployment is refused as invalid.
  when: {result: 1, fails: is invalid}
  because: The API server validates every object before it stores it, so etcd and the controllers never see this one.
- say: The Deployment is stored, but has no pods.
  when: {shows: web, lacks: 'pod/web'}
  because: That can happen with a mistake that the API server cannot see. This one is in the manifest itself.
- say: The Deployment creates pods forever.
  when: {shows: 'pod/web'}
  because: It would, since it could never find its own pods. That is why the API server checks the selector.
conclusion: An object that fails validation is never stored.
try: Type `kubectl create deployment web --image=no-such-image`, and press End. Is that refused too?
