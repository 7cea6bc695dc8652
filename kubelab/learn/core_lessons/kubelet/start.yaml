kind: Question
title: What if a pod has two containers?
ask: The pod app has two containers, web and cache. How many IP addresses does it get?
view: node
subject: {pod: app}
files: [app.yaml]
start: {nodes: 1}
then: |
  kubectl create secret generic db --from-literal=password=tulip
  kubectl apply -f app.yaml
  settle
options:
- say: One, which its containers share.
  when: {kubectl: "get pod app -o jsonpath={.status.podIPs[*].ip}", matches: '^10\.244\.\d+\.\d+$'}
  because: The address belongs to the pod's sandbox, which exists before either container does.
- say: Two, one for each container.
  when: {kubectl: "get pod app -o jsonpath={.status.podIPs[*].ip}", matches: '\d \d'}
  because: Docker does that by default. In a pod, the containers join one sandbox, and share its address.
- say: None, because it uses the node's.
  when: {kubectl: "get pod app -o jsonpath={.status.podIP}", lacks: '^10\.244\.'}
  because: A pod has an address of its own, so that two pods on a node can listen on the same port.
try: Press Show its calls. How many sandboxes does the kubelet ask for?
