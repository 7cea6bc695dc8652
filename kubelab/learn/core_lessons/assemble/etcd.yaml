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
options:
- say: The pod waits for a scheduler.
  when: {ssh: control-plane "crictl ps", lacks: etcd}
  because: A static pod needs no scheduler, because its file is already on the machine where it will run.
- say: etcd runs, but kubectl does not work.
  when: {kubectl: get nodes, fails: refused}
  because: The kubelet runs the pod by itself. kubectl talks only to an API server, and there is none.
- say: etcd runs, and kubectl works.
  when: {kubectl: get nodes}
  because: kubectl never talks to etcd. It needs an API server.
try: Type `ssh control-plane crictl ps` to ask the runtime for its containers.
