kind: Question
title: What if a name has two parts?
ask: The headless Service peers selects the pods web-1, web-2 and web-3. What does a lookup of web-1.peers return?
view: dns
subject: {pod: client, name: web-1.peers}
start:
  nodes: 2
  apply: [client.yaml, web.yaml, peers.yaml]
then: kubectl exec client -- nslookup web-1.peers
evidence:
- kubectl exec client -- nslookup web-1.peers | grep -A1 Name
- kubectl get pod web-1 -o wide
options:
- say: No address, as peers is not a namespace.
  when: {shows: web-1, lacks: Address}
  because: A pod gets a name too, if its subdomain is the name of a headless Service that selects it.
- say: The address of one of the pods.
  when: {shows: Address, lacks: '(Address.*){2}'}
  because: The pod's hostname, followed by the name of its headless Service, stands for that pod alone.
- say: The addresses of all three pods.
  when: {shows: '(Address.*){3}'}
  because: That is the answer for peers. The hostname in front of it picks one of its pods.
conclusion: "DNS names pods too: a pod's hostname, followed by its headless Service, resolves to that pod."
try: Change the name to web-1, and press Look up and then End. Is the name of a pod enough?
