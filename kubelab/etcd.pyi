# `kubelab.etcd` is an alias, which editors and type checkers cannot follow without this stub.
from kubelab.control_plane.etcd import *  # noqa: F403
