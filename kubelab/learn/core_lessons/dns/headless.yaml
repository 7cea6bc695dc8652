kind: Question
title: What if a Service is headless?
ask: The Service peers selects three pods, and has no ClusterIP. What does a lookup of peers return?
view: dns
subject: {pod: client, name: peers}
start:
  nodes: 2
  apply: [client.yaml, web.yaml, peers.yaml]
then: kubectl exec client -- nslookup peers
evidence:
- kubectl exec client -- nslookup peers | grep -A1 Name
options:
- say: No address, as the Service has none.
  when: {shows: '^', lacks: Address}
  because: The name stands for its ready pods.
- say: The address of one of the pods.
  when: {shows: Address, count: 2}
  because: CoreDNS leaves the choice to the client.
- say: The addresses of all three pods.
  when: {shows: '(Address: 10\.244\..*){3}'}
  because: There is one record for each ready pod.
conclusion: The name of a headless Service resolves to the addresses of its Ready pods.
try: Type `kubectl delete pod web-3`, and then `kubectl exec client -- nslookup peers`.
