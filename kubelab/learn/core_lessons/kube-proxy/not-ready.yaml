kind: Question
title: What if a readiness probe fails?
ask: The pod web-1 starts to fail its readiness probe. What does Kubernetes do with it?
view: request
subject: {pod: web-3, url: "http://web/"}
start:
  apply: [web.yaml]
  do: |
    kubectl create service clusterip web --tcp=80:8080
    settle
    load http://web/ 20
    skip 3s
then: |
  kubectl exec web-1 -- touch /tmp/unready
  skip 15s
evidence:
- kubectl get pod web-1 -o wide
- kubectl describe service web | grep Endpoints
options:
- say: It restarts the pod's container.
  when: {shows: 'Running +[1-9]'}
  because: That is what a failed liveness probe does. Readiness decides only whether a pod gets traffic.
- say: It deletes the pod.
  when: {shows: 'NotFound|Terminating'}
  because: Nothing replaces a pod for being unready. Even in a Deployment, it still counts as a replica.
- say: It stops sending the pod requests.
  when: {shows: '0/1 +Running +0 .*Endpoints: +([\d.]+:8080,?){2}$'}
  because: Its endpoint is marked as not ready, and kube-proxy removes it from every node's rules. The pod keeps running.
conclusion: A pod that is not Ready keeps running, but gets no new connections.
try: Type `kubectl exec web-1 -- rm /tmp/unready`, and then `skip 5s`. Does its rule return?
