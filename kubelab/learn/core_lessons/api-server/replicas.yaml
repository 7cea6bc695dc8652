kind: Question
title: What if one of three API servers dies?
ask: API server 1 accepts your Deployment, and stops right afterward. What becomes of web?
start:
  nodes: 2
  with: {apiservers: 3}
then: |
  kubectl create deployment web --image=nginx:1.27 --replicas=2
  stop apiserver-1
  skip 30s
evidence:
- kubectl get deployment web
options:
- say: It is lost with that API server.
  when: {shows: NotFound}
  because: An API server reports success only after etcd has the object, so nothing is lost with it.
- say: It waits for that API server.
  when: {shows: 'web +0/2'}
  because: No object belongs to one API server. They all read and write the same etcd.
- say: It runs without that API server.
  when: {shows: 'web +2/2'}
  because: The Deployment is in etcd, so the other two API servers can serve it.
conclusion: API servers are stateless, so any replica can take over from another.
try: Type `stop apiserver-2`, and then `kubectl get pods`. Is one API server enough?
