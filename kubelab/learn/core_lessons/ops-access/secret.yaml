kind: Question
title: What if a user may create pods, but not read Secrets?
ask: ann may create pods and read their logs, but may not get Secrets. Her pod prints the Secret db. What happens?
files: [peek.yaml]
start:
  nodes: 1
  do: |
    kubectl create namespace green
    kubectl create secret generic db -n green --from-literal=PASSWORD=tulip
    kubectl create role runner -n green --verb=create,get --resource=pods,pods/log
    kubectl create rolebinding ann-runs -n green --role=runner --user=ann
    settle
then: |
  kubectl create -f peek.yaml --as=ann
  skip 10s
evidence:
- kubectl auth can-i get secrets -n green --as=ann
- kubectl logs peek -n green --as=ann
options:
- say: The API server refuses the pod.
  when: {shows: NotFound}
  because: RBAC checks only that ann may create a pod. It does not look at what the pod refers to.
- say: The pod waits for the Secret.
  when: {shows: waiting to start}
  because: The kubelet fetches the Secret with its own credentials, so ann's permissions do not matter.
- say: She reads the password in the log.
  when: {shows: 'no.*tulip'}
  because: The kubelet fetches the Secret with its own credentials, and gives it to any pod in the namespace that names it.
conclusion: A user who can create pods can read every Secret in that namespace.
try: Type `kubectl auth can-i --list -n green --as=ann`. Does any rule mention Secrets?
