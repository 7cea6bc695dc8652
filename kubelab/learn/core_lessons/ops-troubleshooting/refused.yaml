kind: Question
title: Which command explains a refused connection?
ask: The pod is Ready, and nginx listens on port 80, but the connection is refused. Which command shows why?
start:
  nodes: 2
  do: |
    kubectl create serviceaccount orders
    kubectl apply -f orders.yaml
    kubectl set image deployment orders nginx=nginx:1.27
    kubectl run client --image=nicolaka/netshoot -- sleep infinity
    settle
then: |
  ! kubectl exec client -- curl -sS orders
evidence:
- kubectl describe service orders | grep -E 'TargetPort|Endpoints'
- kubectl logs deployment/orders | grep GET
- kubectl get pods -l app=orders
options:
- say: Run kubectl describe service orders.
  when: {shows: 'Endpoints: +\S+:8080'}
  because: It shows where the Service sends connections. That is the right pod, but a port on which nothing listens.
- say: Run kubectl logs deployment/orders.
  when: {shows: 'GET /'}
  because: The request never reached nginx, so its log has no trace of it.
- say: Run kubectl get pods -o wide.
  when: {shows: 'orders-\S+ +0/1'}
  because: The pod is Ready, so the first chain works. The fault is on the way to the pod.
conclusion: When the pods are ready but a connection is refused, look at the Service's endpoints.
try: Type `kubectl describe pods -l app=orders`. Does anything there show this fault?
