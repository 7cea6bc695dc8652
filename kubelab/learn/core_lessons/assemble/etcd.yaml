kind: Question
title: What if there is only etcd?
ask: There is no API server and no scheduler. You write the manifest of etcd's pod. What happens?
start:
  nodes: 1
  with: {control_plane: manual}
  do: |
    ssh control-plane kubeadm init phase certs all
    ssh control-plane kubeadm init phase kubeconfig all
    ssh control-plane kubeadm init phase kubelet-start
then: |
  ssh control-plane kubeadm init phase etcd local
  skip 20s
evidence:
- ssh control-plane crictl ps
- kubectl get nodes
options:
- say: etcd waits, and kubectl fails.
  when: {shows: refused, lacks: 'Running +etcd'}
  because: A static pod needs no scheduler, because its file is already on the machine where it will run.
- say: etcd runs, and kubectl fails.
  when: {shows: 'Running +etcd.*refused'}
  because: The kubelet runs the pod by itself. kubectl talks only to an API server, and there is none.
- say: etcd runs, and kubectl works.
  when: {shows: 'Running +etcd', lacks: refused}
  because: kubectl never talks to etcd. It needs an API server.
conclusion: A kubelet starts static pods by itself, without any control plane.
try: Type `ssh control-plane cat /etc/kubernetes/manifests/etcd.yaml` to read the whole manifest.
