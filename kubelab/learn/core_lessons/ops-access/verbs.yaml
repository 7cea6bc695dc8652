kind: Question
title: What if a Role allows only get?
ask: A Role lets ann get pods in news, where the pod web runs. She types kubectl get pods. What does she see?
view: api_server
start:
  nodes: 2
  do: |
    kubectl create namespace news
    kubectl apply -f reader.yaml
    kubectl run web -n news --image=nginx:1.27
    settle
then: "! kubectl get pods -n news --as=ann"
evidence:
- 1
- kubectl get pod web -n news --as=ann
options:
- say: A table with the pod web.
  when: {result: 1, matches: Running}
  because: kubectl's command is called get, but without a pod's name it sends a request with the verb list.
- say: An error from the API server.
  when: {result: 1, fails: cannot list}
  because: Asking for all pods takes the verb list. The verb get allows only a request for one pod by its name.
- say: A message that no pods were found.
  when: {result: 1, matches: No resources}
  because: RBAC never filters a result. It allows the whole request or refuses it.
conclusion: RBAC allows only the exact verbs and resources that a role lists.
try: Type `kubectl get pod web -n news --as=ann`, and step. Which verb is that?
