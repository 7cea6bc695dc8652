kind: Question
title: What if the first worker joins?
ask: The control plane is complete, and node-1 joins the cluster. Do web's pods run now?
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
then: |
  ssh node-1 "$(ssh control-plane kubeadm token create --print-join-command)"
  skip 20s
evidence:
- kubectl get nodes
- kubectl get pods
options:
- say: Yes, because node-1 is Ready.
  when: {shows: Running}
  because: A pod needs an IP address, and node-1 has no network plugin to give it one.
- say: No, because node-1 is NotReady.
  when: {shows: 'node-1 +NotReady.*Pending'}
  because: A kubelet reports its node as NotReady until a network plugin is installed.
- say: No, because the scheduler gave up.
  when: {shows: 'node-1 +Ready.*Pending'}
  because: The scheduler never gives up. It tries again whenever a node is added or changes.
conclusion: A node stays NotReady until it has a network plugin.
try: Type `kubectl describe node node-1`, and read the Ready condition.
