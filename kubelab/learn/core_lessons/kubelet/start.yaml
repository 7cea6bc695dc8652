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
evidence:
- kubectl get pod app -o wide
- kubectl exec app -c web -- hostname -i
- kubectl exec app -c cache -- hostname -i
options:
- say: One, for both containers.
  when: {shows: '2/2 .* 10\.244\.\d+\.\d+ +node-1'}
  because: The address belongs to the pod's sandbox, which exists before either container does.
- say: Two, one for each container.
  when: {shows: '10\.244\.\d+\.\d+,10\.'}
  because: Docker does that by default. In a pod, the containers join one sandbox, and share its address.
- say: None, as it uses the node's.
  when: {shows: Running, lacks: '10\.244\.'}
  because: A pod has an address of its own, so that two pods on a node can listen on the same port.
conclusion: A pod has one IP address, which all of its containers share.
try: Press Show its calls. How many sandboxes does the kubelet ask for?
