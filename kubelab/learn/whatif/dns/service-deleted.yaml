kind: Question
title: What if I delete a Service?
ask: Clients are using web, and you delete its Service. What happens to the pods and the clients?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    kubectl expose deployment web --port=80
    settle
    load http://web/ 20
    skip 3s
then: |
  kubectl delete service web
  skip 40s
options:
- say: The pods are deleted with the Service.
  when: {kubectl: get pods -o name, count: 0}
  because: A Service only selects pods. They belong to their ReplicaSet.
- say: The pods run, but clients cannot find them.
  when: {curl: "http://web/", from: app=web, gives: unknown}
  because: The name and the ClusterIP disappear with the Service. The pods belong to their ReplicaSet, so they stay.
- say: A controller creates the Service again.
  when: {kubectl: get services -o name, matches: web}
  because: You created the Service, and no controller owns it. A Deployment looks after only its pods.
try: Type `kubectl expose deployment web --port=80`. Is the ClusterIP the same?
