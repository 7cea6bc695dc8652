kind: Question
title: What if a Service selects no pods?
ask: Clients are using the Service web, and you mistype its selector as app=wbe. What do they get?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    kubectl expose deployment web --port=80
    settle
    load http://web/ 20
    skip 3s
then: |
  kubectl set selector service web app=wbe
  skip 10s
options:
- say: Clients still reach the old pods.
  when: {curl: "http://web/", from: app=web}
  because: The endpoints follow the selector. The pods keep running, but the Service no longer leads to them.
- say: The name web no longer resolves.
  when: {curl: "http://web/", from: app=web, gives: unknown}
  because: The name belongs to the Service, so it resolves to the ClusterIP even without endpoints.
- say: Connections to the Service are refused.
  when: {curl: "http://web/", from: app=web, gives: refused}
  because: The name still resolves, but the Service has no endpoints, so kube-proxy's rules reject each connection.
try: Type `kubectl set selector service web app=web` to repair it.
