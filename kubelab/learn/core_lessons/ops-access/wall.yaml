kind: Question
title: What if a pod calls another team's app?
ask: The namespaces blue and green each have a Service web. A pod in green requests http://web.blue. What happens?
start:
  nodes: 2
  do: |
    kubectl create namespace blue
    kubectl create namespace green
    kubectl create deployment web -n blue --image=hashicorp/http-echo:1.0 -- /http-echo '-text=Hello from blue'
    kubectl create deployment web -n green --image=hashicorp/http-echo:1.0 -- /http-echo '-text=Hello from green'
    kubectl expose deployment web -n blue --port=80 --target-port=5678
    kubectl expose deployment web -n green --port=80 --target-port=5678
    kubectl run client -n green --image=nicolaka/netshoot -- sleep infinity
    settle
then: kubectl exec -n green client -- curl -s http://web.blue
evidence:
- 1
options:
- say: The request is blocked.
  when: {result: 1, fails: exit code}
  because: A namespace is not a firewall. Only a NetworkPolicy would block the request.
- say: The app in blue answers.
  when: {result: 1, matches: from blue}
  because: The name web.blue means the Service web in blue, and by default every pod can reach every other pod.
- say: The app in green answers.
  when: {result: 1, matches: from green}
  because: The short name web would lead there, but web.blue names the other namespace.
conclusion: A namespace separates names, but not networks.
try: Type `kubectl exec -n green client -- curl -s http://web`. Which app answers now?
