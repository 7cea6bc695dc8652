kind: Task
title: Finish a colleague's cluster
text: |
  This cluster has all of its parts, but three of them are not doing their jobs. Make `http://web/` work from the pod `client`.
  Proceed in the order of this lesson: the pods, the ClusterIP, and then the name.
start:
  nodes: 1
  do: |
    kubectl scale deployment coredns -n kube-system --replicas=0
    kubectl taint node node-1 setup=unfinished:NoSchedule
    stop kube-proxy/node-1
    kubectl create deployment web --image=nginx
    kubectl expose deployment web --port=80 --cluster-ip=10.96.0.80
    kubectl run client --image=busybox -- sleep infinity
    skip 20s
checks:
- that: the pod of web is ready
  wait: deployment/web condition=Available
- that: the client reaches its ClusterIP
  curl: http://10.96.0.80/
  from: client
- that: the client reaches it by name
  curl: http://web/
  from: client
hints:
- Press Check to see how far a request gets. Which part is responsible for the first step that fails?
- Click node-1, and remove its taint under Taints. Click kube-proxy, and press Start. Click etcd, choose the Deployment coredns under Objects, and raise Replicas.
solution: |
  kubectl taint node node-1 setup-
  start kube-proxy/node-1
  kubectl scale deployment coredns -n kube-system --replicas=1
cheats:
- |
  kubectl taint node node-1 setup-
  start kube-proxy/node-1
- |
  kubectl taint node node-1 setup-
  kubectl scale deployment coredns -n kube-system --replicas=1
