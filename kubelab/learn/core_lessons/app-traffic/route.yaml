kind: Question
title: What if two Ingress rules match?
ask: The Ingress sends / to shop, and /api to api. Who answers a request for /api/items?
view: request
subject: {pod: client, url: "http://shop.example.com/api/items"}
start:
  nodes: 2
  apply: [ingress-nginx, api.yaml, shop.yaml, client.yaml]
  do: |
    kubectl apply -f ingress.yaml
    settle
then: kubectl exec client -- curl -sS http://shop.example.com/api/items
evidence: [1]
options:
- say: shop, whose rule is first.
  when: {result: 1, matches: from shop}
  because: The rule for / does match, but the order of the rules makes no difference.
- say: api, whose path is longer.
  when: {result: 1, matches: from api}
  because: Both paths are prefixes of /api/items, and the longer one wins.
- say: The proxy, with an error.
  when: {result: 1, lacks: Hello}
  because: A Prefix rule also matches everything below its path, and rules may overlap.
conclusion: The proxy sends a request to the backend with the longest matching path.
try: Type `kubectl exec client -- curl -sS http://shop.example.com/cart`. Which rule matches now?
