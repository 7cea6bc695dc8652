kind: Question
title: What if I delete the CoreDNS pods?
ask: You delete both pods of CoreDNS. Do names resolve a minute later?
start:
  nodes: 2
  apply: [client.yaml]
  do: |
    kubectl create deployment web --image=nginx:1.27
    kubectl expose deployment web --port=80
    settle
then: |
  kubectl delete pods -n kube-system -l k8s-app=kube-dns --wait=false
  skip 30s
options:
- say: No, the names were lost with the pods.
  when: {curl: "http://web/", from: client, gives: unknown}
  because: CoreDNS stores nothing. A new pod learns every Service from the API server.
- say: Yes, they cannot be deleted.
  when: {result: 1, fails: true}
  because: Nothing protects these pods. They belong to an ordinary Deployment, which replaces them.
- say: Yes, new pods take over.
  when: {curl: "http://web/", from: client}
  because: The ReplicaSet controller replaces them like any other pods, and the Service kube-dns leads to the new ones.
try: Type `kubectl exec client -- nslookup web`. Which server does the client ask?
