kind: Question
title: What if the API server is down?
ask: Clients are using web, and you stop the API server. What happens to their requests?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    kubectl expose deployment web --port=80 --cluster-ip=10.96.0.80
    settle
    load http://web/ 20
    skip 3s
then: |
  stop apiserver-1
  skip 1m
evidence:
- kubectl get pods
- ssh node-1 curl -sSI 10.96.0.80 | head -1
- ssh node-1 dig +short @10.96.0.10 web.default.svc.cluster.local
options:
- say: They reach the pods and succeed.
  when: {shows: '200 OK.*10\.96\.0\.80'}
  because: Traffic never passes through the API server. The pods, the rules and CoreDNS's records are all in place.
- say: They fail at the DNS lookup.
  when: {shows: '200 OK', lacks: '10\.96\.0\.80'}
  because: CoreDNS keeps answering from its own copy of the Services.
- say: They find that the pods have stopped.
  when: {shows: 'curl:'}
  because: A kubelet keeps its pods running while it cannot reach the API server.
conclusion: Your apps keep running, but nothing can be changed.
try: Type `kubectl scale deployment web --replicas=4`. Can you still change the app?
