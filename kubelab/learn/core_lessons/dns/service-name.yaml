kind: Question
title: What if I look up a Service?
ask: The Service web has three pods. What does the client get when it looks up web?
view: dns
subject: {pod: client, name: web}
start:
  nodes: 2
  apply: [client.yaml]
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    kubectl expose deployment web --port=80 --cluster-ip=10.96.0.80
    settle
then: kubectl exec client -- nslookup web
evidence:
- kubectl exec client -- nslookup web | grep -A1 Name
- kubectl describe service web | grep '^IP:'
options:
- say: The address of the Service itself.
  when: {shows: 'Address: 10\.96\.0\.80'}
  because: The name stands for the ClusterIP. The node's rules choose a pod later, when the client connects.
- say: The address of one of the pods.
  when: {shows: 'Address: 10\.244\.', lacks: '(10\.244\..*){2}'}
  because: CoreDNS does not choose a pod. Clients remember answers, and a pod's address would soon be out of date.
- say: The addresses of all three pods.
  when: {shows: '(Address: 10\.244\..*){3}'}
  because: The Service hides its pods behind one address, which stays the same when they are replaced.
conclusion: The name of a Service resolves to its ClusterIP.
try: Send a request to web, and step through it. Where is a pod chosen?
