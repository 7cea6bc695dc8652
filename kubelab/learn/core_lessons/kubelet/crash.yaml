kind: Question
title: What if a container crashes?
ask: The process in the pod web is killed. The pod belongs to no Deployment. What happens?
view: node
subject: {pod: web}
start:
  nodes: 2
  do: |
    kubectl run web --image=nginx:1.27
    settle
then: |
  kill_container web web
  skip 2s
options:
- say: The pod fails, and stays that way.
  when: {kubectl: "get pod web -o jsonpath={.status.phase}", says: Failed}
  because: A pod's restartPolicy is Always by default, and the kubelet applies it without any controller.
- say: The kubelet restarts the container.
  when: {kubectl: "get pod web -o jsonpath={.status.containerStatuses[0].restartCount}", says: "1"}
  because: The pod keeps its node, its sandbox and its IP address. Only the container is new.
- say: The scheduler places the pod again.
  when: {kubectl: get events --field-selector=reason=Scheduled -o name, count: 2}
  because: A pod is scheduled once. From then on, its node's kubelet keeps its containers running.
try: Type `kill_container web web` to crash it again. Is the restart as quick?
