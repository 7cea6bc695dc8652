"""The files and objects that kubeadm creates, and the control plane processes that use them.

`manifests.py` generates the static pods, `certificates.py` the certificates and kubeconfigs, and
`objects.py` the objects stored in the cluster. `processes.py` starts etcd, the API server, the
controller manager and the scheduler from the flags in their manifests. `review.py` compares the
files with the generated ones.
The components themselves are implemented in their own packages.

Upstream: cmd/kubeadm/app/phases.
"""
