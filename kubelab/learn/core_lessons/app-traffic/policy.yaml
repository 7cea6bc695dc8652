kind: Question
title: What if a policy allows only one app?
ask: The policy lets shop connect to api, and does not mention the client. What does the client get from api?
view: request
subject: {pod: client, url: "http://api/"}
files: [allow-shop.yaml]
start:
  nodes: 2
  apply: [api.yaml, shop.yaml, client.yaml]
then: |
  kubectl apply -f allow-shop.yaml
  settle
  ! kubectl exec client -- curl -sS -m 3 http://api/
evidence:
- kubectl exec client -- curl -sS -m 3 http://api/
options:
- say: No reply at all.
  when: {shows: timed out}
  because: The policy selects api, and no rule allows the client, so the node drops its packets.
- say: A normal response.
  when: {shows: Hello}
  because: That was so while no policy selected api. Now each connection needs a rule that allows it.
- say: The HTTP error 403 Forbidden.
  when: {shows: Forbidden}
  because: A policy filters packets, and knows nothing of HTTP. The request never reaches a server.
conclusion: Once an ingress policy selects a pod, other pods can connect to it only if a rule allows them.
try: Type `kubectl exec client -- curl -sS http://shop/stock`, which shop passes on to api. Why does that work?
