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
evidence:
- kubectl describe service web | grep Endpoints
- kubectl logs -l app=web --prefix --tail=1
options:
- say: All 3 pods get some of them.
  when: {shows: 'Endpoints: +(\S+:80,?){3}.*GET'}
  because: The new pods have the label app=web, so they join the Service as soon as they are Ready.
- say: The first pod gets all of them.
  when: {shows: 'Endpoints: +[\d.]+:80\n'}
  because: The clients use the Service's address, not the pod's, so they don't need to hear about new pods.
- say: No pod gets any of them.
  when: {shows: Endpoints, lacks: ':80'}
  because: A Service names a label, not particular pods, so it needs no update.
conclusion: A Service spreads its traffic across all Ready pods that have its label.
try: Click a pod of web, delete it, and press End. Do the clients notice?
