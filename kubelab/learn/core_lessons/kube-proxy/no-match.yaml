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
evidence:
- kubectl describe service web | grep -E 'Selector|Endpoints'
- kubectl exec deploy/web -- curl -sSI web | head -1
options:
- say: A response from the old pods.
  when: {shows: '200 OK'}
  because: The endpoints follow the selector. The pods keep running, but the Service no longer leads to them.
- say: A failed DNS lookup.
  when: {shows: 'curl: \(6\)'}
  because: The name belongs to the Service, so it resolves to the ClusterIP even without endpoints.
- say: A refused connection.
  when: {shows: 'curl: \(7\)'}
  because: The name still resolves, but the Service has no endpoints, so kube-proxy's rules reject each connection.
conclusion: A Service whose selector matches no pod keeps its name and its address, but leads nowhere.
try: Type `kubectl set selector service web app=web` to repair it.
