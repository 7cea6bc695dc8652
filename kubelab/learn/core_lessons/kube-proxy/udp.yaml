kind: Question
title: What if a client uses UDP?
ask: The client sends one UDP packet to port 7 of the Service. Which of the three pods get it?
view: request
subject: {pod: client, url: "10.96.0.80:7"}
start:
  apply: [web.yaml, service.yaml, client.yaml]
then: kubectl exec client -- sh -c 'echo hostname | nc -u -w 1 10.96.0.80 7'
evidence:
- 1
options:
- say: None of the pods gets it.
  when: {result: 1, lacks: web-}
  because: Each port of a Service names its protocol, and kube-proxy writes rules for UDP as it does for TCP.
- say: Each of the pods gets it.
  when: {result: 1, matches: '(?s)web-.*web-'}
  because: A Service never copies a packet. Its rules choose one endpoint, whatever the protocol.
- say: One of the pods gets it.
  when: {result: 1, matches: '^web-\d\s*$'}
  because: The rule for UDP port 7 chooses one endpoint and rewrites the destination, just as the rule for TCP does.
conclusion: A Service forwards UDP in the same way as TCP, to one endpoint.
try: Press Send 100, which uses TCP. Does port 7 accept that too?
