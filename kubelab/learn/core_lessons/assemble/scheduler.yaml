kind: Question
title: What if there is no worker yet?
ask: web's 2 pods are Pending, and you add the scheduler. Where do they go?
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
    skip 30s
then: |
  ssh control-plane kubeadm init phase control-plane scheduler
  skip 20s
options:
- say: They go to the node control-plane.
  when: {kubectl: "get pods -o jsonpath={..nodeName}", matches: control-plane}
  because: That node has a taint that keeps ordinary pods away from the control plane.
- say: They go to node-1.
  when: {kubectl: "get pods -o jsonpath={..nodeName}", matches: node-1}
  because: That machine has not joined, so the scheduler does not know that it exists.
- say: Nowhere. They stay Pending.
  when: {kubectl: "get pods -o jsonpath={..nodeName}", lacks: "[a-z]"}
  because: The only node has taints that the pods don't tolerate.
try: Type `kubectl get events`. Which ones are new?
