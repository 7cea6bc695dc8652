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
evidence:
- kubectl exec client -- env | grep SERVICE_HOST
- kubectl get services
options:
- say: Those of web alone.
  when: {shows: WEB_SERVICE_HOST, lacks: SHOP_SERVICE_HOST}
  because: The kubelet sets the variables when it starts a container, and they cannot be changed afterward.
- say: Those of web and shop.
  when: {shows: SHOP_SERVICE_HOST}
  because: The rules follow every change, but a process keeps the environment with which it started.
- say: Those of neither.
  when: {shows: shop, lacks: '(WEB|SHOP)_SERVICE_HOST'}
  because: By default, the kubelet adds variables for the Services that are already in the pod's namespace.
conclusion: A container has no variables for a Service that was created after it started.
try: Click client, and choose More › Environment variables.
