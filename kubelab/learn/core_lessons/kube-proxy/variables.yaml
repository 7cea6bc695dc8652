kind: Question
title: What if a Service is created late?
ask: You add the Service shop while the client is running. The Service web is older than the client. Which variables does the client have?
start:
  nodes: 2
  apply: [web.yaml, service.yaml]
  do: |
    kubectl apply -f client.yaml
    settle
then: |
  kubectl expose pod web-1 --name=shop --port=8080
  settle
  kubectl exec client -- sh -c 'env | grep SERVICE_HOST'
options:
- say: It has those of web, but not of shop.
  when: {kubectl: exec client -- env, matches: WEB_SERVICE_HOST, lacks: SHOP_SERVICE_HOST}
  because: The kubelet sets the variables when it starts a container, and they cannot be changed afterward.
- say: It has those of both Services.
  when: {kubectl: exec client -- env, matches: SHOP_SERVICE_HOST}
  because: The rules follow every change, but a process keeps the environment with which it started.
- say: It has none, since it asked for none.
  when: {kubectl: exec client -- env, lacks: WEB_SERVICE_HOST}
  because: By default, the kubelet adds variables for the Services that are already in the pod's namespace.
try: Click client, and choose More > Environment variables.
