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
options:
- say: It is lost, and you must create it again.
  when: {kubectl: get deployment web, fails: not found}
  because: An API server reports success only after etcd has the object, so nothing is lost with it.
- say: It waits until API server 1 returns.
  when: {kubectl: "get deployment web -o jsonpath={.status}", lacks: readyReplicas}
  because: No object belongs to one API server. They all read and write the same etcd.
- say: Its pods start as usual.
  when: {kubectl: "get deployment web -o jsonpath={.status.readyReplicas}", says: "2"}
  because: The Deployment is in etcd, so the other two API servers can serve it.
try: Type `stop apiserver-2`, and then `kubectl get pods`. Is one API server enough?
