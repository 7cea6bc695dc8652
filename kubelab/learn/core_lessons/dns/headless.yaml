kind: Question
title: What if a Service is headless?
ask: The Service peers selects three pods, and has no ClusterIP. What does a lookup of peers return?
view: dns
subject: {pod: client, name: peers}
start:
  nodes: 2
  apply: [client.yaml, web.yaml, peers.yaml]
then: kubectl exec client -- nslookup peers
options:
- say: Nothing, since it has no address.
  when: {kubectl: exec client -- dig +search +short peers, count: 0}
  because: The name stands for its ready pods.
- say: The address of one of the pods.
  when: {kubectl: exec client -- dig +search +short peers, count: 1}
  because: CoreDNS leaves the choice to the client.
- say: The addresses of all three pods.
  when: {kubectl: exec client -- dig +search +short peers, count: 3}
  because: There is one record for each ready pod.
try: Type `kubectl delete pod web-3`, and then `kubectl exec client -- nslookup peers`.
