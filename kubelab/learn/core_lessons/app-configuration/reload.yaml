kind: Question
title: What if I change nginx's mounted file?
ask: You change the greeting in nginx's mounted file from "closed" to "open". What does nginx answer two minutes later?
files: [site-open.yaml]
start:
  nodes: 2
  apply: [site.yaml]
then: |
  kubectl apply -f site-open.yaml
  skip 2m
evidence:
- kubectl exec deploy/web -- curl -sS localhost
options:
- say: It still says that the shop is closed.
  when: {shows: 'We are closed$'}
  because: The file is new, but nginx read it when it started, and nothing has told it to read it again.
- say: It now says that the shop is open.
  when: {shows: 'We are open$'}
  because: The file does say that. However, the kubelet does not tell a program that a file has changed.
- say: It has stopped answering.
  when: {shows: 'curl: '}
  because: Replacing the file does not disturb nginx, which keeps its configuration in memory.
conclusion: A changed file has no effect until the program reads it again.
try: Type `kubectl rollout restart deployment web`, and press End. Then type `kubectl exec deploy/web -- curl -sS localhost`.
