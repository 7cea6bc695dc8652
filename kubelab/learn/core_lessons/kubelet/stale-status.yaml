kind: Question
title: What if a pod crashes unobserved?
ask: The kubelet stops, and then the container of the pod web is killed. What does kubectl get pods show?
view: node
subject: {pod: web}
start:
  nodes: 1
  do: |
    kubectl run web --image=nginx:1.27
    settle
then: |
  stop kubelet/node-1
  kill_container web web
  kubectl get pods
evidence:
- kubectl get pods
- kubectl describe pod web | grep -E '^  (Containers)?Ready '
- ssh node-1 crictl ps -a --name web
options:
- say: Running, with 0 restarts.
  when: {shows: "Running +0 "}
  because: Running and 1/1 are the kubelet's last report. A controller later sets Ready to False, but nothing reports the crash.
- say: Error, with 0 restarts.
  when: {shows: Error}
  because: The container is dead, but only the kubelet would report that. kubectl asks the API server, not the node.
- say: Running, with 1 restart.
  when: {shows: "Running +1 "}
  because: The runtime does not restart a pod's containers by itself. It waits for the kubelet to ask.
conclusion: A pod's status is the kubelet's last report, so it can be out of date.
try: Type `start kubelet/node-1`, and press End. What does the kubelet find?
