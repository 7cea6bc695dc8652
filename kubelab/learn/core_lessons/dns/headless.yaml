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
  because: A headless Service still has a name, which stands for the addresses of its ready pods.
- say: The address of one of the pods.
  when: {kubectl: exec client -- dig +search +short peers, count: 1}
  because: CoreDNS does not choose a pod. It returns them all, and leaves the choice to the client.
- say: The addresses of all three pods.
  when: {kubectl: exec client -- dig +search +short peers, count: 3}
  because: There is one record for each ready pod. The client connects to a pod directly, without kube-proxy's rules.
try: Type `kubectl delete pod web-3`, and then `kubectl exec client -- nslookup peers`.
