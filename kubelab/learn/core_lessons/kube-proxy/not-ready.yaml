kind: Question
title: What if a readiness probe fails?
ask: The pod web-1 starts to fail its readiness probe. What does Kubernetes do with it?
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
options:
- say: The container is restarted.
  when: {kubectl: "get pod web-1 -o jsonpath={.status.containerStatuses[0].restartCount}", least: 1}
  because: That is what a failed liveness probe does. Readiness decides only whether a pod gets traffic.
- say: The pod is replaced.
  when: {kubectl: exec web-1 -- ls /tmp/unready, fails: true}
  because: Nothing replaces a pod for being unready. Even in a Deployment, it still counts as a replica.
- say: The pod runs on, but gets no requests.
  when: {kubectl: "get endpointslices -l kubernetes.io/service-name=web -o jsonpath={..ready}", matches: "false"}
  because: Its endpoint is marked as not ready, and kube-proxy removes it from every node's rules. The pod keeps running.
try: Type `kubectl exec web-1 -- rm /tmp/unready`. Does the traffic return?
