kind: Question
title: What if a setting is a variable and a file?
ask: web has its color as a variable and as a file, and you change it to red. Which is red two minutes later?
files: [settings-red.yaml]
start:
  nodes: 2
  apply: [settings.yaml, web.yaml]
then: |
  kubectl apply -f settings-red.yaml
  skip 2m
evidence:
- kubectl exec deploy/web -- printenv COLOR
- kubectl exec deploy/web -- cat /config/color
options:
- say: Both of them are red.
  when: {shows: '^red\s+red'}
  because: A process gets its variables when it starts, and changing a ConfigMap restarts nothing.
- say: Only the variable is red.
  when: {shows: '^red\s+blue'}
  because: The kubelet can replace a file at any time, but it cannot change the variables of a running process.
- say: Only the file is red.
  when: {shows: '^blue\s+red'}
  because: The kubelet refreshes mounted files. It sets variables only when it starts a container.
- say: Neither is red.
  when: {shows: '^blue\s+blue'}
  because: That is true at first, but the kubelet refreshes a pod's mounted files about once a minute.
conclusion: A mounted file follows its ConfigMap, but a variable keeps the value with which the container started.
try: Type `kubectl scale deployment web --replicas=3`, and press End. Which color does the new pod have?
