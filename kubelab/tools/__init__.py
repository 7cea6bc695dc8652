"""The programs that you type into or connect with, which are clients of a cluster.

`kubectl`, `etcdctl`, `terminal`, `standins` (minikube, kind, k3d and docker) and `nodetools`
(systemctl, crictl and the kubeadm command) simulate command lines. `serve`, `kubeconfig` and
`imported` connect to real clients and clusters. `oncall` diagnoses problems and tries out changes.

This package may import anything except `cluster`, `learn` and `cli`, and only those import it.
"""
