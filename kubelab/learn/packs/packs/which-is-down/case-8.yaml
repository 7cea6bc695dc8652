kind: Question
title: Which component is down in cluster 8?
minutes: 3
view: terminal
notebooks: [controllers]
ask: >-
  One component stopped two minutes ago. Find it with kubectl. The Deployment `web` has a Service, and the pods
  `client-1` and `client-2` are on different nodes. Look at the nodes, send a request
  (`kubectl exec client-1 -- curl -sS -m 3 web`), scale `web`, or try a new Service from both clients
  (`kubectl expose deployment web --name=new`).
start:
  nodes: 2
  apply: [app.yaml]
  do: |
    skip 5m
    stop controller-manager
    skip 2m
then: answer controllers
conclusion: >-
  After `kubectl scale deployment web --replicas=3`, `kubectl get deployments,pods` shows that the new number is
  stored, but that no pod is created.
options:
- say: The API server
  when: {answer: api-server}
  because: Without the API server, kubectl's connection would be refused.
- say: etcd
  when: {answer: etcd}
  because: Without etcd, the API server would answer kubectl with an error from `etcdserver`.
- say: The controller manager
  when: {answer: controllers}
- say: The scheduler
  when: {answer: scheduler}
  because: Without the scheduler, new pods would exist, but get no node.
- say: A kubelet
  when: {answer: kubelet}
  because: Without its kubelet, a node would be NotReady, with Unknown conditions.
- say: A container runtime
  when: {answer: runtime}
  because: Without its runtime, a node would be NotReady, and its kubelet would report why.
- say: A kube-proxy
  when: {answer: kube-proxy}
  because: Without a kube-proxy, a new Service would fail from one node, and work from the other.
- say: CoreDNS
  when: {answer: dns}
  because: Without CoreDNS, requests would work by IP address, and fail by name.
