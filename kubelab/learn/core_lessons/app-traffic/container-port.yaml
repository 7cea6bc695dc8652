kind: Question
title: What if a port is not declared?
ask: admin declares only port 9000, but its program listens on port 80. What does a request to port 80 get?
view: request
subject: {pod: client, url: "http://admin/"}
start:
  nodes: 2
  apply: [admin.yaml, client.yaml]
then: kubectl exec client -- curl -sS http://admin/
evidence:
- kubectl exec client -- curl -sSI -m 3 http://admin/ | head -1
- kubectl describe pod admin | grep -E '^ +Port:'
options:
- say: A refused connection.
  when: {shows: Failed to connect}
  because: A connection is refused if nothing listens. containerPort does not change where nginx listens.
- say: No reply at all.
  when: {shows: timed out}
  because: The list of ports is not a firewall, so nothing drops the packets.
- say: A normal response.
  when: {shows: 200 OK}
  because: Other pods can reach any port on which a program listens at the pod's address.
conclusion: A `containerPort` describes a port, and neither opens nor closes one.
try: Type `kubectl exec admin -- netstat -ltn`. Does anything listen on port 9000?
