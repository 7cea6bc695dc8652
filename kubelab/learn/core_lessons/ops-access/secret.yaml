kind: Question
title: What if a user may create pods, but not read Secrets?
ask: ann may create pods and read their logs, but may not get Secrets. Her pod refers to the Secret db. What happens?
files: [peek.yaml]
start:
  nodes: 1
  do: |
    kubectl create namespace news
    kubectl create secret generic db -n news --from-literal=PASSWORD=tulip
    kubectl create role runner -n news --verb=create,get --resource=pods,pods/log
    kubectl create rolebinding ann-runs -n news --role=runner --user=ann
    settle
then: |
  kubectl create -f peek.yaml --as=ann
  skip 10s
evidence:
- kubectl auth can-i get secrets -n news --as=ann
- kubectl logs peek -n news --as=ann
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
try: Type `kubectl auth can-i --list -n news --as=ann`. Does any rule mention Secrets?
