"""The checks that lesson.yaml names. A lesson that names none does not need this file."""

from collections.abc import Callable

from kubelab import Cluster
from kubelab.learn.checks import require


def check_count(answer: Callable[[int, int, int], int], seed: int) -> str:
    """Compare the student's function with what happens in a cluster."""
    replicas, limit, used = 5, 3 + seed % 3, 1
    c = Cluster(nodes=1, seed=seed)
    c.settle()
    c.kubectl(f"create deployment other --image=nginx --replicas={used}")
    c.kubectl(f"create quota budget --hard=pods={limit}")
    c.settle()
    c.kubectl(f"create deployment web --image=nginx --replicas={replicas}")
    c.run(30)
    expected = len(c.list("Pod", "default", selector="app=web"))
    actual = answer(replicas, limit, used)
    require(actual == expected, f"count_pods({replicas}, {limit}, {used})", actual, expected)
    return "Your function agrees with the cluster."
