kind: Question
title: What if I look up a single pod?
ask: The pod web-1 has the hostname web-1 and the subdomain peers. What does a lookup of web-1.peers return?
view: dns
subject: {pod: client, name: web-1.peers}
start:
  nodes: 2
  apply: [client.yaml, web.yaml, peers.yaml]
then: kubectl exec client -- nslookup web-1.peers
options:
- say: Nothing, since pods have no names.
  when: {kubectl: exec client -- dig +search +short web-1.peers, count: 0}
  because: A pod gets a name too, if its subdomain is the name of a headless Service that selects it.
- say: The address of that one pod.
  when: {kubectl: exec client -- dig +search +short web-1.peers, count: 1}
  because: The pod's hostname, followed by the name of its headless Service, stands for that pod alone.
- say: The addresses of all three pods.
  when: {kubectl: exec client -- dig +search +short web-1.peers, count: 3}
  because: That is the answer for peers. The hostname in front of it picks one of its pods.
try: Change the name to web-1, and press End. Is the name of a pod enough?
