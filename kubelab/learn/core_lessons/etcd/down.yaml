kind: Question
title: What if etcd is down?
ask: Clients are using web, and you stop the only etcd member. What still works?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    kubectl expose deployment web --port=80
    settle
    load http://web/ 20
    skip 3s
then: |
  stop etcd-1
  skip 30s
options:
- say: The app and kubectl both work.
  when: {kubectl: scale deployment web --replicas=4, matches: scaled}
  because: The API server stores everything in etcd, so it can accept no change without it.
- say: The app works, but nothing can change.
  when: {curl: "http://web/", from: app=web}
  because: Running pods and their traffic never touch etcd. Every change must be stored there, so the cluster is frozen.
- say: The pods stop, and the app is down.
  when: {curl: "http://web/", from: app=web, gives: refused}
  because: A kubelet keeps its pods running until it is told otherwise, and no request to an app passes through etcd.
try: Type `kubectl scale deployment web --replicas=4`. What is the error?
