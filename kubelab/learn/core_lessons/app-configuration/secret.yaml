kind: Question
title: What if I store a token in a Secret?
ask: You store the token "tulip" in a Secret. What does a user who may read that Secret need to recover the token?
view: etcd
files: [payment.yaml]
start: {nodes: 1}
then: |
  kubectl create -f payment.yaml
evidence:
- kubectl get secret payment -o yaml | grep token
- kubectl get secret payment -o go-template='{{base64decode .data.token}}'
options:
- say: They need the cluster's key.
  when: {shows: 'token: \w', lacks: tulip}
  because: The value looks encrypted, but it is only base64, which takes no key to decode.
- say: They need a pod that mounts it.
  when: {shows: '.', lacks: 'token: \w'}
  because: A pod is one way to read it, but the API server gives the value to every user who may read the Secret.
- say: They need no key and no pod.
  when: {shows: 'dHVsaXA=.*tulip'}
  because: The API server returns the value in base64, which is just another way to write the same bytes.
conclusion: By default, a Secret is only encoded, not encrypted.
try: Type `kubectl describe secret payment`. Does it show the token?
