kind: Question
title: What if the API server is down?
ask: Clients are using web, and you stop the API server. What happens to their requests?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    kubectl expose deployment web --port=80
    settle
    load http://web/ 20
    skip 3s
then: |
  stop apiserver-1
  skip 1m
options:
- say: Requests to the app keep succeeding.
  when: {curl: "http://web/", from: app=web}
  because: Traffic never passes through the API server. The pods, the rules and CoreDNS's records are all in place.
- say: Requests fail, because DNS stops.
  when: {curl: "http://web/", from: app=web, gives: unknown}
  because: CoreDNS keeps answering from its own copy of the Services.
- say: Requests fail, because the pods stop.
  when: {curl: "http://web/", from: app=web, gives: refused}
  because: A kubelet keeps its pods running while it cannot reach the API server.
try: Type `kubectl get pods`. What can you no longer do?
