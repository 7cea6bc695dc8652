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
options:
- say: The client still reaches api by name.
  when: {curl: "http://api/", from: client}
  because: The lookup is a connection too. It goes to CoreDNS, which the policy does not allow.
- say: The client's DNS lookup times out.
  when: {kubectl: exec client -- nslookup api, matches: timed out}
  because: CoreDNS is an ordinary pod, so the policy drops the queries to it. An egress policy must allow port 53.
try: Type `kubectl apply -f allow-dns.yaml`, and look the name up again.
