kind: Task
title: Finish a colleague's cluster
text: |
  A colleague built this cluster and left out two parts. Find out which, and add them with the commands of this lesson.
  You are done when `kubectl exec client -- curl -s web` works.
start:
  nodes: 1
  with: {control_plane: manual}
  do: |
    ssh control-plane kubeadm init --pod-network-cidr=10.244.0.0/16 --skip-phases=addon/coredns
    ssh control-plane 'mkdir -p .kube && cp /etc/kubernetes/admin.conf .kube/config'
    ssh node-1 "$(ssh control-plane kubeadm token create --print-join-command)"
    kubectl create deployment web --image=nginx:1.27 --replicas=2
    kubectl expose deployment web --port=80 --cluster-ip=10.96.0.80
    kubectl run client --image=curlimages/curl -- sleep infinity
    skip 30s
checks:
- that: the pods of web are Ready
  wait: deployment/web condition=Available
  hint: >-
    Pods are scheduled only on a Ready node, and `kubectl describe node node-1` says what it lacks. Repeat the lesson's step that installs that part.
    Its file is on the machine `control-plane`, so begin the command with `ssh control-plane`.
- that: client reaches the Service at its ClusterIP
  after: skip 30s
  kubectl: exec client -- curl -fsS -m 5 $(kubectl get service web -o jsonpath={.spec.clusterIP})
  hint: >-
    A ClusterIP works only if kube-proxy runs, and the Service has endpoints. Look at `kubectl get pods -n kube-system` and `kubectl describe service
    web`. If you have removed one of them, type `again` to start over.
- that: client reaches the Service by its name
  after: skip 30s
  kubectl: exec client -- curl -fsS web
  hint: >-
    The address works, so only the name is missing, and `kubectl get pods -n kube-system` shows no running DNS server. It is one of kubeadm's add-ons,
    which `ssh control-plane kubeadm init phase addon --help` lists. Run only that phase.
# nslookup ignores a line that was added to /etc/hosts.
- that: that name would work in any other pod too
  after: skip 30s
  kubectl: exec client -- nslookup -type=A web.default.svc.cluster.local
  hint: >-
    A line in `/etc/hosts` helps only one pod. Add the cluster's DNS server, which `ssh control-plane kubeadm init phase addon --help` lists.
hints:
- Type `kubectl get pods` and `kubectl get nodes`. In which experiment did the app get exactly this far?
- Once the pods run, send a request from client to 10.96.0.80, and another to web. Which one fails?
- Type `kubectl get pods -n kube-system`, and compare the list with the eight steps of the plan.
solution: |
  ssh control-plane kubectl apply -f pod-network.yaml
  ssh control-plane kubeadm init phase addon coredns
cheats:
- ssh control-plane kubectl apply -f pod-network.yaml
- ssh control-plane kubeadm init phase addon coredns
