kind: Question
title: What if I put an app under a path?
ask: The Ingress sends /help to an app whose only page is /. What does a request for /help get?
view: request
subject: {pod: client, url: "http://shop.example.com/help"}
start:
  nodes: 2
  apply: [ingress-nginx, client.yaml]
  do: |
    kubectl create deployment help --image=nginx:1.27
    kubectl expose deployment help --port=80
    kubectl create ingress help --class=nginx --rule=shop.example.com/help*=help:80
    settle
then: kubectl exec client -- curl -sS http://shop.example.com/help
evidence:
- kubectl logs deployment/help --tail=1
options:
- say: A 404 from the app.
  when: {shows: 'GET /help HTTP/1.1" 404'}
  because: The app's own log shows that it was asked for /help, and it has no such page.
- say: A 404 from the proxy.
  when: {shows: ., lacks: GET}
  because: The proxy answers 404 itself only if no rule matches. This request is in the app's log.
- say: The page of the app.
  when: {shows: 'GET / HTTP/1.1" 200'}
  because: The proxy does not remove the part that matched, so the app is asked for /help.
conclusion: The path chooses a backend, and reaches the app unchanged.
try: Type `kubectl exec client -- curl -sS http://shop.example.com/`. Who sends this 404?
