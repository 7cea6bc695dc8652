kind: Question
title: What if a pod calls another team's app?
ask: The namespaces shop and news each have a Service web. A pod in news requests http://web.shop. What happens?
start:
  nodes: 2
  do: |
    kubectl create namespace shop
    kubectl create namespace news
    kubectl create deployment web -n shop --image=hashicorp/http-echo:1.0 -- /http-echo '-text=Hello from shop'
    kubectl create deployment web -n news --image=hashicorp/http-echo:1.0 -- /http-echo '-text=Hello from news'
    kubectl expose deployment web -n shop --port=80 --target-port=5678
    kubectl expose deployment web -n news --port=80 --target-port=5678
    kubectl run client -n news --image=nicolaka/netshoot -- sleep infinity
    settle
then: kubectl exec -n news client -- curl -s http://web.shop
evidence:
- 1
options:
- say: The request is blocked.
  when: {result: 1, fails: exit code}
  because: A namespace is not a firewall. Only a NetworkPolicy would block the request.
- say: The app in shop answers.
  when: {result: 1, matches: from shop}
  because: The name web.shop means the Service web in shop, and by default every pod can reach every other pod.
- say: The app in news answers.
  when: {result: 1, matches: from news}
  because: The short name web would lead there, but web.shop names the other namespace.
conclusion: A namespace separates names, but not networks.
try: Type `kubectl exec -n news client -- curl -s http://web`. Which app answers now?
