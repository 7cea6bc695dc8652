kind: Question
title: What if I install a network plugin?
ask: The network plugin runs in pods, but both nodes are NotReady. What happens when you install it?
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
    skip 15s
then: |
  ssh control-plane kubectl apply -f pod-network.yaml
  skip 30s
evidence:
- kubectl get nodes
- kubectl get pods -A | grep -E 'pod-network|web'
options:
- say: Its pods start, and so do web's.
  when: {shows: '(Running.*){4}'}
  because: The plugin's pods use their node's own network, and they tolerate its taints.
- say: Its pods wait, and so do web's.
  when: {shows: NotReady}
  because: The plugin's pods use their node's own network, and they tolerate its taints.
- say: Its pods start, but web's wait.
  when: {shows: Pending, lacks: NotReady}
  because: Once node-1 is Ready, it loses its taint, and the scheduler tries the waiting pods again.
conclusion: The network plugin sets off a chain that ends with your app running.
try: Type `kubectl get pods -n kube-system -o wide`. Which addresses do those pods have?
