kind: Question
title: What if kube-proxy stops?
ask: kube-proxy stops on node-1, where the client runs. Can the client still reach the Service web?
view: request
subject: {pod: client, url: "http://web/"}
start:
  apply: [client.yaml]
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=2
    kubectl expose deployment web --port=80
    settle
then: |
  stop kube-proxy/node-1
  send_requests client http://web/ 1
options:
- say: The Service works while its pods stay.
  when: {curl: "http://web/", from: client, times: 5}
  because: kube-proxy only writes rules, and the kernel keeps applying them. They go stale when the endpoints change.
- say: Connections to the Service are refused.
  when: {curl: "http://web/", from: client, gives: refused}
  because: Despite its name, no packet passes through kube-proxy. The kernel forwards them by the rules that it left.
try: Type `kubectl delete pods -l app=web`, and press Send 100.
