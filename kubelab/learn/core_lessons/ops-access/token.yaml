kind: Question
title: What if a pod calls the API server?
ask: You are an administrator, and you run kubectl get pods inside the pod robot. What does the API server do?
view: api_server
start:
  nodes: 2
  do: |
    kubectl create namespace news
    kubectl run robot -n news --image=bitnami/kubectl:latest --command -- sleep infinity
    settle
then: "! kubectl exec -n news robot -- kubectl get pods"
evidence:
- 1
options:
- say: It knows the caller, and refuses.
  when: {result: 1, fails: 'system:serviceaccount:news:default'}
  because: The pod's token identifies it as the ServiceAccount default in news, and no role lets that account list pods.
- say: It answers, as it would answer you.
  when: {result: 1, matches: Running}
  because: Your credentials only start the command. The request comes from the pod, with the pod's own token.
- say: It rejects an anonymous caller.
  when: {result: 1, fails: 'system:anonymous'}
  because: The kubelet mounts a token into the pod, so authentication succeeds. It is authorization that fails.
conclusion: A pod calls the API server as its ServiceAccount, which starts with almost no permissions.
try: Type `kubectl get pods -n news`, and step. Who is asking now?
