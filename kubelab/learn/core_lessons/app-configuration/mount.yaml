kind: Question
title: What if a pod mounts a ConfigMap?
ask: web mounts the ConfigMap settings, which has two keys, at /config. What does a container find there?
files: [settings.yaml, web.yaml]
start: {nodes: 2}
then: |
  kubectl apply -f settings.yaml
  kubectl apply -f web.yaml
  settle
evidence:
- kubectl exec deploy/web -- ls /config
- kubectl exec deploy/web -- printenv COLOR
options:
- say: It finds one file, named settings.
  when: {shows: ^settings}
  because: The ConfigMap's name only tells the kubelet what to fetch. The files are named after its keys.
- say: It finds one file for each key.
  when: {shows: '^color\s+currency'}
  because: The kubelet writes each value into a file that is named after its key.
- say: It finds the YAML manifest.
  when: {shows: '\.yaml'}
  because: The manifest stays on your computer. The container gets only the keys and their values.
conclusion: The kubelet turns a ConfigMap's keys into ordinary files and variables.
try: Type `kubectl exec deploy/web -- cat /config/currency`. What is in the file?
