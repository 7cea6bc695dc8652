kind: Question
title: What if I ask for three copies of an app?
ask: The cluster has 3 nodes, and you ask for 3 pods. Where will they run?
start: {nodes: 3}
then: |
  kubectl create deployment web --image=nginx:1.27 --replicas=3
  settle
evidence:
- kubectl get pods -o wide
options:
- say: All 3 pods run on the same node.
  when: {shows: '(node-1.*){3}|(node-2.*){3}|(node-3.*){3}'}
  because: They would fit, but the scheduler prefers to spread them out.
- say: Each pod runs on a different node.
  when: {shows: '(Running.*){3}', lacks: '(node-1.*){2}|(node-2.*){2}|(node-3.*){2}'}
  because: The scheduler prefers to spread an app's pods, so that one failure doesn't stop them all.
- say: The pods wait until you choose nodes.
  when: {shows: Pending}
  because: You say only what should run. The scheduler chooses a node for each pod.
conclusion: You say what should run, and Kubernetes works out where and how.
try: Click a pod, and choose “Details and YAML” to find its IP address.
