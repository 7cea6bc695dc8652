kind: Question
title: What if I ask for three copies of an app?
ask: The cluster has 3 nodes, and you ask for 3 pods. Where will they run?
start: {nodes: 3}
then: |
  kubectl create deployment web --image=nginx:1.27 --replicas=3
  settle
options:
- say: All 3 pods run on the same node.
  when: {kubectl: "get pods -o jsonpath={..nodeName}", matches: "(node-1 ?){3}|(node-2 ?){3}|(node-3 ?){3}"}
  because: They would fit, but the scheduler prefers to spread them out.
- say: Each node runs 1 pod.
  when: {kubectl: "get pods --sort-by=.spec.nodeName -o jsonpath={..nodeName}", says: node-1 node-2 node-3}
  because: The scheduler prefers to spread an app's pods, so that one failure doesn't stop them all.
- say: They wait until you choose their nodes.
  when: {kubectl: get pods, matches: Pending}
  because: You say only what should run. The scheduler chooses a node for each pod.
try: Click a pod, and choose “Details and YAML” to find its IP address.
