kind: Question
title: What if etcd is down?
ask: Clients are using web, and you stop the only etcd member. What still works?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    kubectl expose deployment web --port=80 --cluster-ip=10.96.0.80
    settle
    load http://web/ 20
    skip 3s
then: |
  stop etcd-1
  skip 30s
evidence:
- kubectl scale deployment web --replicas=4
- ssh node-1 curl -sSI 10.96.0.80 | head -1
options:
- say: The app works, and you can scale it.
  when: {shows: 'scaled.*200 OK'}
  because: The API server stores everything in etcd, so it can accept no change without it.
- say: The app works, but you cannot scale it.
  when: {shows: '200 OK', lacks: scaled}
  because: Running pods and their traffic never touch etcd. Every change must be stored there, so the cluster is frozen.
- say: The app is down, and you cannot scale it.
  when: {shows: 'curl:', lacks: scaled}
  because: A kubelet keeps its pods running until it is told otherwise, and no request to an app passes through etcd.
conclusion: Without etcd, the cluster is frozen, but running apps keep working.
try: Type `start etcd-1`, and press End. Was anything lost?
