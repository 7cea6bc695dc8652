kind: Question
title: What if two NetworkPolicies disagree?
ask: allow-shop lets shop connect to api, and you add deny-all. Can shop still connect?
view: request
subject: {pod: shop, url: "http://api/"}
files: [deny-all.yaml]
start:
  nodes: 2
  apply: [api.yaml, allow-shop.yaml]
  do: |
    kubectl run shop --image=nginx:1.27 --labels=app=shop
    settle
then: |
  kubectl apply -f deny-all.yaml
  settle
  kubectl exec shop -- curl -sS -m 3 http://api/
evidence:
- kubectl exec shop -- curl -sS -m 3 http://api/
- kubectl get networkpolicies
options:
- say: No, the stricter policy wins.
  when: {shows: timed out}
  because: A NetworkPolicy has no rules that deny. deny-all only selects pods, and allows nothing.
- say: Yes, one policy that allows is enough.
  when: {shows: 'Hello.*deny-all'}
  because: The rules of all policies that select api are added together, and deny-all adds none.
- say: Yes, the API server refuses deny-all.
  when: {shows: Hello, lacks: deny-all}
  because: Both policies are stored. They cannot conflict, because each can only allow connections.
conclusion: A pod's ingress policies add up, so none takes away what another allows.
try: Type `kubectl delete networkpolicy allow-shop`. Send the request again.
