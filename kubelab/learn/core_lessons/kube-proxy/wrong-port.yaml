kind: Question
title: What if the targetPort is wrong?
ask: You set the targetPort of web to 8080. Its pods listen on port 80. What do clients get?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    kubectl expose deployment web --port=80
    settle
    load http://web/ 20
    skip 3s
then: |
  kubectl patch service web -p '{"spec":{"ports":[{"port":80,"targetPort":8080}]}}'
  skip 10s
options:
- say: The pods refuse every connection.
  when: {curl: "http://web/", from: app=web, gives: refused}
  because: The rules send each connection to port 8080, where nothing listens. Nothing checks a targetPort against the pods.
- say: Clients still reach the pods on port 80.
  when: {curl: "http://web/", from: app=web}
  because: Clients connect to the Service's port, but the rules rewrite it to the targetPort.
- say: The API server refuses the change.
  when: {result: 1, fails: is invalid}
  because: The API server validates only the Service itself. It cannot know on which port a program listens.
try: Type `kubectl get endpointslices`, and find the port.
