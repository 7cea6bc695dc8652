kind: Question
title: What if I look up an outside name?
ask: A pod looks up www.example.com. Which name does it ask CoreDNS for first?
view: dns
subject: {pod: client, name: www.example.com}
start:
  nodes: 2
  apply: [client.yaml]
then: kubectl exec client -- nslookup www.example.com
options:
- say: The name as it is written.
  when: {kubectl: exec client -- cat /etc/resolv.conf, lacks: "ndots:[3-9]"}
  because: A pod has ndots:5, so a name with fewer than five dots is tried with each search domain first.
- say: The name with a search domain added.
  when: {kubectl: exec client -- cat /etc/resolv.conf, matches: "search default.svc.cluster.local .*ndots:[3-9]"}
  because: The name has fewer dots than ndots:5, so the search domains come first, and each of them costs a query.
try: Drag ndots down to 2. How many queries does the lookup take now?
