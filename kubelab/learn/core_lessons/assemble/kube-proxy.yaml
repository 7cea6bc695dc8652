kind: Question
title: What if there is no DNS yet?
ask: The Service web has the ClusterIP 10.96.0.80. You add kube-proxy. How can the pod client reach it?
start:
  nodes: 1
  with: {control_plane: manual}
  do: |
    ssh control-plane kubeadm init phase certs all
    ssh control-plane kubeadm init phase kubeconfig all
    ssh control-plane kubeadm init phase kubelet-start
    ssh control-plane kubeadm init phase etcd local
    ssh control-plane kubeadm init phase control-plane apiserver
    skip 30s
    kubectl create deployment web --image=nginx:1.27 --replicas=2
    ssh control-plane kubeadm init phase mark-control-plane
    ssh control-plane kubeadm init phase control-plane controller-manager --pod-network-cidr=10.244.0.0/16
    ssh control-plane kubeadm init phase control-plane scheduler
    ssh control-plane kubeadm init phase upload-config all
    ssh control-plane kubeadm init phase bootstrap-token
    skip 30s
    ssh node-1 "$(ssh control-plane kubeadm token create --print-join-command)"
    ssh control-plane 'mkdir -p .kube && cp /etc/kubernetes/admin.conf .kube/config'
    ssh control-plane kubectl apply -f pod-network.yaml
    kubectl expose deployment web --port=80 --cluster-ip=10.96.0.80
    kubectl run client --image=curlimages/curl -- sleep infinity
    skip 30s
then: |
  ssh control-plane kubeadm init phase addon kube-proxy --pod-network-cidr=10.244.0.0/16
  skip 20s
options:
- say: By neither its ClusterIP nor its name.
  when: {curl: "http://10.96.0.80/", from: client, gives: timeout}
  because: kube-proxy reads the Services that already exist, and writes the rules for their ClusterIPs.
- say: By its ClusterIP, but not by its name.
  when: {after: kubectl exec client -- curl -s 10.96.0.80, kubectl: exec client -- curl -sS web, fails: resolve}
  because: kube-proxy's rules translate addresses. Turning a name into an address takes a DNS server.
- say: By both its ClusterIP and its name.
  when: {curl: "http://web/", from: client}
  because: kube-proxy's rules translate addresses. Turning a name into an address takes a DNS server.
try: Type `kubectl exec client -- curl -s 10.96.0.80`. Then try the name, web, instead.
