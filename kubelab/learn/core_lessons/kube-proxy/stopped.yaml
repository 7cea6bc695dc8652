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
evidence:
- kubectl exec client -- curl -sSI http://10.96.0.80/ | head -1
options:
- say: Its request gets a response.
  when: {shows: '200 OK'}
  because: kube-proxy only writes rules, and the kernel keeps applying them. They go stale when the endpoints change.
- say: Its request is refused.
  when: {shows: 'curl: \(7\)'}
  because: Despite its name, no packet passes through kube-proxy. The kernel forwards them by the rules that it left.
- say: Its request times out.
  when: {shows: 'curl: \(28\)'}
  because: That would happen without any rules, but they stay in the kernel when kube-proxy stops.
conclusion: Without kube-proxy, the rules keep working, but they are no longer updated.
try: Type `kubectl delete pods -l app=web`. Press Send 100.
