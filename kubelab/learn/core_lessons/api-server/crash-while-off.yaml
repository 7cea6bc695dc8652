kind: Question
title: What if a pod crashes in an outage?
ask: You stop the API server, and then the container of the pod web crashes. Does it come back?
view: node
subject: {pod: web}
start:
  nodes: 2
  do: |
    kubectl run web --image=nginx:1.27
    settle
then: |
  stop apiserver-1
  kill_container web web
  skip 20s
options:
- say: The kubelet restarts the container anyway.
  when:
    after: |
      start apiserver-1
      skip 1m
    kubectl: "get pod web -o jsonpath={..running.startedAt}"
    matches: "T00:00:[01]"
  because: The kubelet remembers its pods and restarts their containers by itself. Only its report has to wait.
- say: The container waits for the API server.
  when:
    after: |
      start apiserver-1
      skip 1m
    kubectl: "get pod web -o jsonpath={..running.startedAt}"
    lacks: "T00:00:[01]"
  because: Creating a pod needs the API server, but restarting a container needs only the kubelet and the runtime.
try: Type `start apiserver-1`. Does the control plane learn of the restart?
