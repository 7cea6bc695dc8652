kind: Question
title: What if DNS is newer than my pods?
ask: The pod client started before there was any DNS. You add CoreDNS. Can client resolve the name web?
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
    ssh control-plane kubeadm init phase addon kube-proxy --pod-network-cidr=10.244.0.0/16
    skip 30s
    load http://web/ 20
    skip 15s
then: |
  ssh control-plane kubeadm init phase addon coredns
  skip 30s
evidence:
- kubectl exec client -- nslookup web.default.svc.cluster.local | grep -A1 web
- kubectl exec client -- curl -sSI http://web/ | head -1
- kubectl logs -l app=web --prefix | grep HEAD
options:
- say: Yes, once CoreDNS is Ready.
  when: {shows: '200 OK'}
  because: The kubelet gave client the address 10.96.0.10 in advance, and CoreDNS's Service now has it.
- say: Yes, once you replace the pod.
  when: {shows: Could not resolve, lacks: NXDOMAIN}
  because: The kubelet gives every pod the DNS address in advance, whether or not anything answers there.
- say: Yes, once you recreate the Service.
  when: {shows: NXDOMAIN}
  because: Like every component, CoreDNS starts by listing the objects that already exist.
conclusion: Names work at once, even for older pods, and the cluster is complete.
try: Type `kubectl exec client -- curl -s web`.
