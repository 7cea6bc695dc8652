"""The available container runtimes, by the names that users select them with.

Upstream: the kubelet connects to --container-runtime-endpoint and queries the runtime's name.
"""

from __future__ import annotations

from kubelab.node.runtime.cri.containerd import Containerd
from kubelab.node.runtime.cri.crio import CriO
from kubelab.node.runtime.cri.docker import CriDockerd, Dockershim
from kubelab.node.runtime.cri.rkt import RktBeforeCri, Rktlet
from kubelab.node.runtime.cri.runtime_service import Runtime

RUNTIME_CLASSES: dict[str, type[Runtime]] = {
    "containerd": Containerd,
    "cri-o": CriO,
    "crio": CriO,
    "docker": CriDockerd,
    "cri-dockerd": CriDockerd,
    "dockershim": Dockershim,
    "rkt": Rktlet,
    "rktlet": Rktlet,
    "rkt-before-cri": RktBeforeCri,
}
