"""Build your own Kubernetes: write a component, run it in a cluster, and test it under faults.

    class MyScheduler(diy.Scheduler):
        def schedule(self, pod, nodes): ...

    c.replace("scheduler", MyScheduler)
    diy.test(MyScheduler)

`hosting.py` puts a class into a cluster, `guard.py` contains its mistakes, and `search.py` looks
for a story in which it fails. Each lab has a module in `labs/`, `starters/` and `solutions/`.

See also: `docs/reference/build-your-own.md`.
"""

from kubelab.learn.diy.catalog import LABS, get_lab
from kubelab.learn.diy.finale_story import finale
from kubelab.learn.diy.lab import Lab
from kubelab.learn.diy.labs.apiserver.host import APIServer
from kubelab.learn.diy.labs.dns.host import DNSServer
from kubelab.learn.diy.labs.endpoints.host import EndpointsController
from kubelab.learn.diy.labs.kubelet.host import Kubelet
from kubelab.learn.diy.labs.node.host import NodeController
from kubelab.learn.diy.labs.proxy.host import Proxy
from kubelab.learn.diy.labs.raft.host import Raft
from kubelab.learn.diy.labs.replicaset.host import ReplicaSetController
from kubelab.learn.diy.labs.scheduler.host import Scheduler
from kubelab.learn.diy.labs.store.host import Store
from kubelab.learn.diy.log import logs
from kubelab.learn.diy.objects import get_allocatable, get_requests, matches, tolerates
from kubelab.learn.diy.operators import test_operator
from kubelab.learn.diy.result import Result
from kubelab.learn.diy.saving import load, save
from kubelab.learn.diy.tester import test

__all__ = [
    "LABS",
    "Lab",
    "Result",
    "ReplicaSetController",
    "Scheduler",
    "Kubelet",
    "EndpointsController",
    "Proxy",
    "DNSServer",
    "NodeController",
    "Store",
    "APIServer",
    "Raft",
    "get_allocatable",
    "get_lab",
    "get_requests",
    "matches",
    "tolerates",
    "finale",
    "load",
    "logs",
    "save",
    "test",
    "test_operator",
]
