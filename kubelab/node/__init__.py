"""A node: the components that run pods, and the programs inside those pods.

`kubelet` decides when a container runs, `runtime` runs it, and `programs` simulates what is inside
it. `proxy` is kube-proxy, and `kubeadm` has the files from which a node starts a control plane.

This package may import `network`, `api` and `sim`. Its components do not import each other, and
the runtime imports no program.
"""
