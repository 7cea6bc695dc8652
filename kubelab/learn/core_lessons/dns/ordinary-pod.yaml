kind: Question
title: What if I delete the CoreDNS pods?
ask: You try to delete both pods of CoreDNS. Do names resolve afterward?
start:
  nodes: 2
  apply: [client.yaml]
  do: |
    kubectl create deployment web --image=nginx:1.27
    kubectl expose deployment web --port=80
    settle
    load http://web/ 20
    skip 3s
then: |
  kubectl delete pods -n kube-system -l k8s-app=kube-dns --wait=false
  skip 30s
evidence:
- kubectl exec client -- host web
- kubectl get pods -n kube-system -l k8s-app=kube-dns
- 1
options:
- say: No, the names are lost with the pods.
  when: {shows: '^', lacks: has address}
  because: CoreDNS stores nothing. A new pod learns every Service from the API server.
- say: Yes, the old pods keep answering.
  when: {result: 1, fails: true}
  because: Nothing protects these pods. They belong to an ordinary Deployment, which replaces them.
- say: Yes, new pods do the answering.
  when: {shows: 'has address.*(Running.*){2}'}
  because: The ReplicaSet controller replaces them like any other pods, and the Service kube-dns leads to the new ones.
conclusion: CoreDNS runs in ordinary pods, which are replaced like any others.
try: Type `kubectl exec client -- nslookup web`. Which server does the client ask?
