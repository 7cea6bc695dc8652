kind: Question
title: What if I delete a ConfigMap that is in use?
ask: You delete the ConfigMap that web's 2 pods use, and scale web to 3. How many pods are Ready afterward?
start:
  nodes: 2
  apply: [settings.yaml, web.yaml]
then: |
  kubectl delete configmap settings
  skip 5s
  kubectl scale deployment web --replicas=3
  skip 30s
evidence:
- kubectl get pods --no-headers
options:
- say: 0, because they all need it.
  when: {shows: web, lacks: 1/1}
  because: The running containers already have their variables and files, and the kubelet does not take them away.
- say: 2, because the new pod cannot start.
  when: {shows: '(1/1.*){2}', lacks: '(1/1.*){3}'}
  because: The old pods keep what they were given. The new pod's kubelet cannot fetch the ConfigMap, so it waits.
- say: 3, because the Deployment has a copy.
  when: {shows: '(1/1.*){3}'}
  because: The pod template holds only the ConfigMap's name. The kubelet looks it up for each new pod.
conclusion: A missing ConfigMap does no harm until a container has to start.
try: Type `kubectl create configmap settings --from-literal=color=green`, and press End.
