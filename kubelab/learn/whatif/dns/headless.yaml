kind: Question
title: What if a Service is headless?
ask: The Service web has three pods and no ClusterIP. What does a lookup of web return?
view: dns
subject: {pod: client, name: web}
start:
  apply: [client.yaml, web.yaml]
  do: |
    kubectl create service clusterip web --clusterip=None --tcp=80
    settle
then: kubectl exec client -- nslookup web
options:
- say: Nothing, since it has no address.
  when: {kubectl: exec client -- dig +search +short web, count: 0}
  because: A headless Service still has a name. Its records are the addresses of its ready pods.
- say: The address of one pod.
  when: {kubectl: exec client -- dig +search +short web, count: 1}
  because: CoreDNS does not choose a pod. It returns them all, and leaves the choice to the client.
- say: The addresses of all three pods.
  when: {kubectl: exec client -- dig +search +short web, count: 3}
  because: There is one record for each ready pod. The client connects to a pod directly, without kube-proxy's rules.
try: Look up web-0.web, the name of a single pod.
