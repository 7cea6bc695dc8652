kind: Question
title: What if I add pods behind a Service?
ask: Clients call the Service web, which has 1 pod. You add 2 more. Which pods get the requests?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27
    kubectl expose deployment web --port=80
    settle
    load http://web/ 20
    skip 3s
then: |
  kubectl scale deployment web --replicas=3
  skip 10s
options:
- say: All 3 pods share the requests.
  when: {kubectl: "get endpointslices -l kubernetes.io/service-name=web -o jsonpath={..ready}", says: true true true}
  because: The new pods have the label app=web, so they join the Service as soon as they are Ready.
- say: The first pod still gets all of them.
  when: {kubectl: "get endpointslices -l kubernetes.io/service-name=web -o jsonpath={..ready}", says: "true"}
  because: The clients use the Service's address, not the pod's, so they don't need to hear about new pods.
- say: None, until you update the Service.
  when: {curl: "http://web/", from: app=web, gives: refused}
  because: A Service names a label, not particular pods, so it needs no update.
try: Click a pod of web, delete it, and press End. Do the clients notice?
