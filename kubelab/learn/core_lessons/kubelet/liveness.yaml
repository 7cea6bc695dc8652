kind: Question
title: What if a liveness probe fails?
ask: The pod web still runs, but it starts to fail its liveness probe. What does the kubelet do?
view: node
subject: {pod: web}
start:
  nodes: 2
  apply: [probed.yaml]
then: |
  kubectl exec web -- touch /tmp/stuck
  skip 20s
options:
- say: The pod only stops getting traffic.
  when: {kubectl: "get pod web -o jsonpath={.status.containerStatuses[0].restartCount}", says: "0"}
  because: That is what a failed readiness probe does. A liveness probe decides whether to restart.
- say: The kubelet restarts the container.
  when: {kubectl: "get pod web -o jsonpath={.status.containerStatuses[0].restartCount}", says: "1"}
  because: After three failures in a row, the kubelet stops the container and starts a fresh one in the same pod.
- say: The kubelet deletes the pod.
  when: {kubectl: get pod web, fails: not found}
  because: Probes act on containers. The pod stays, with its node and its IP address.
try: Type `kubectl exec web -- ls /tmp`. Is the file still there?
