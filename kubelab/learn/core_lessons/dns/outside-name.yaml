kind: Question
title: What if I look up an outside name?
ask: A pod looks up www.example.com. Which name does it ask CoreDNS for first?
view: dns
subject: {pod: client, name: www.example.com}
start:
  nodes: 2
  apply: [client.yaml]
then: kubectl exec client -- nslookup www.example.com
evidence:
- kubectl exec client -- dig +showsearch +noall +question www.example.com
options:
- say: The name exactly as it is written.
  when: {shows: '^;www\.example\.com\.\s'}
  because: A pod has ndots:5, so a name with fewer than five dots is tried with each search domain first.
- say: The name with a suffix added.
  when: {shows: '^;www\.example\.com\.default'}
  because: The name has fewer dots than ndots:5, so the search domains come first, and each of them costs a query.
- say: The last part of the name, com.
  when: {shows: '^;com\.'}
  because: A pod leaves the walk from com to example.com to the servers. Its resolver tries the search domains first.
conclusion: Even an outside name is tried with every search domain first, so this lookup takes four queries.
try: Add a final dot to the name, and press Look up and then End. How many queries does it take?
