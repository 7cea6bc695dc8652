kind: Question
title: What if I add a NetworkPolicy?
ask: A NetworkPolicy lets pods connect only to api's pods. Can the client still reach api by name?
view: dns
subject: {pod: client, name: api}
files: [deny-egress.yaml, allow-dns.yaml]
start:
  nodes: 2
  apply: [client.yaml]
  do: |
    kubectl create deployment api --image=nginx:1.27 --replicas=2
    kubectl expose deployment api --port=80
    settle
then: |
  kubectl apply -f deny-egress.yaml
  settle
  ! kubectl exec client -- nslookup api
evidence:
- kubectl exec client -- nslookup api
options:
- say: Yes, the lookup finds its address.
  when: {shows: 'Name:'}
  because: The lookup is a connection too. It goes to CoreDNS, which the policy does not allow.
- say: No, the lookup times out.
  when: {shows: timed out}
  because: CoreDNS is an ordinary pod, so the policy drops the queries to it. An egress policy must allow port 53.
- say: No, the lookup finds no such name.
  when: {shows: NXDOMAIN}
  because: That would be an answer from CoreDNS, but the policy drops the query before it gets there.
conclusion: A policy that limits outgoing traffic blocks DNS too, unless it allows port 53.
try: Type `kubectl apply -f allow-dns.yaml`. Press Look up, and then End.
