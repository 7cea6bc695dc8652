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
evidence:
- kubectl get pod web
- kubectl describe pod web | grep -A2 'Last State'
- kubectl logs web --tail=1
options:
- say: The pod fails, and stays that way.
  when: {shows: 'web +0/1 +Error +0'}
  because: A pod's restartPolicy is Always by default, and the kubelet applies it without any controller.
- say: The same pod gets a new container.
  when: {shows: 'Running +1\s'}
  because: The pod keeps its node, its sandbox and its IP address. Only the container is new.
- say: A new pod is scheduled in its place.
  when: {shows: 'Running +0\s'}
  because: A pod is scheduled once. From then on, its node's kubelet keeps its containers running.
conclusion: The kubelet restarts the container in the same pod.
try: Type `kill_container web web` to crash it again, and step. Is the restart as quick?
