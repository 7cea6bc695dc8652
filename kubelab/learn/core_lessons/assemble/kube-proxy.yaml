kind: Question
title: What if I add kube-proxy?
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
    load http://web/ 10 by-name
    load http://10.96.0.80/ 10 by-address
    skip 15s
then: |
  ssh control-plane kubeadm init phase addon kube-proxy --pod-network-cidr=10.244.0.0/16
  skip 20s
evidence:
- kubectl exec client -- curl -sSI http://10.96.0.80/ | head -1
- kubectl exec client -- curl -sSI http://web/ | head -1
options:
- say: By neither its ClusterIP nor its name.
  when: {shows: 'curl:', lacks: '200 OK'}
  because: kube-proxy reads the Services that already exist, and writes the rules for their ClusterIPs.
- say: By its ClusterIP, but not by its name.
  when: {shows: '200 OK.*Could not resolve'}
  because: kube-proxy's rules translate addresses. Turning a name into an address takes a DNS server.
- say: By both its ClusterIP and its name.
  when: {shows: '200 OK.*200 OK'}
  because: kube-proxy's rules translate addresses. Turning a name into an address takes a DNS server.
conclusion: kube-proxy makes the ClusterIP work, but not the name.
try: Type `ssh node-1 iptables-save`, and find the rules for 10.96.0.80.
