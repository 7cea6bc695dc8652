kind: Question
title: What if there are no controllers yet?
ask: You add the API server, and then create a Deployment. How far does it get?
start:
  nodes: 1
  with: {control_plane: manual}
  do: |
    ssh control-plane kubeadm init phase certs all
    ssh control-plane kubeadm init phase kubeconfig all
    ssh control-plane kubeadm init phase kubelet-start
    ssh control-plane kubeadm init phase etcd local
    skip 30s
then: |
  ssh control-plane kubeadm init phase control-plane apiserver
  skip 30s
  kubectl create deployment web --image=nginx:1.27 --replicas=2
  skip 10s
options:
- say: The Deployment is refused.
  when: {kubectl: get deployment web, fails: not found}
  because: The API server checks the object, not whether any component is there to act on it.
- say: Its pods are created, but stay Pending.
  when: {kubectl: get pods, matches: Pending}
  because: The API server only stores objects. It takes controllers to create the pods.
- say: It is stored, but it gets no pods.
  when: {kubectl: "get deployments,pods -o name", says: deployment.apps/web}
  because: The API server and etcd are a database. Nothing acts on the objects yet.
try: Type `kubectl get deployments,replicasets,pods`.
