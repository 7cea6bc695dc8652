kind: Question
title: What if kube-proxy stops?
ask: kube-proxy stops on node-1, where the client runs. Can the client still reach the Service web?
view: request
subject: {pod: client, url: "http://10.96.0.80/"}
start:
  apply: [client.yaml]
  do: |
    kubectl create deployment web --image=kubelab/http:1 --replicas=2
    kubectl expose deployment web --port=80 --target-port=8080 --cluster-ip=10.96.0.80
    settle
then: |
  stop kube-proxy/node-1
  kubectl exec client -- curl -s http://10.96.0.80/
options:
- say: The Service still works.
  when: {curl: "http://10.96.0.80/", from: client, times: 5}
  because: kube-proxy only writes rules, and the kernel keeps applying them. They go stale when the endpoints change.
- say: Connections to the Service are refused.
  when: {curl: "http://10.96.0.80/", from: client, gives: refused}
  because: Despite its name, no packet passes through kube-proxy. The kernel forwards them by the rules that it left.
try: Type `kubectl delete pods -l app=web`, and press Send 100.
