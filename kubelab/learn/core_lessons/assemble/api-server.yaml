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
evidence:
- kubectl get deployments
- kubectl get pods
options:
- say: It is refused, and gets no pods.
  when: {shows: No resources, lacks: web}
  because: The API server checks the object, not whether any component is there to act on it.
- say: It is stored, and gets Pending pods.
  when: {shows: Pending}
  because: The API server only stores objects. It takes controllers to create the pods.
- say: It is stored, and gets no pods.
  when: {shows: 'web +0/2.*No resources'}
  because: The API server and etcd are a database. Nothing acts on the objects yet.
conclusion: etcd and the API server store objects, but nothing acts on them.
try: Type `kubectl describe deployment web`. Does it have any events?
