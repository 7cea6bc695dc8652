"""Clusters in which the scheduler has an interesting choice for its latest pod."""

import json

from kubelab import Cluster
from tests.views.browser import cast

ZONE = "topology.kubernetes.io/zone"
REQUESTS = {"resources": {"requests": {"cpu": "500m", "memory": "512Mi"}}}
UNEVEN = ("catalog", 1500, 1024, 0), ("db", 500, 5120, 0), ("checkout", 2000, 3072, 0)


def build_pod(name, cpu, memory, **spec):
    resources = {"resources": {"requests": {"cpu": cpu, "memory": memory}}}
    return cast.pod(name, container=resources, labels={"app": name}, **spec)


def fill(nodes, loads, cpu):
    """Fill each node up to a number of millicores and mebibytes, and then create `report`."""
    c = Cluster(nodes=nodes)
    c.settle()
    system = [pod["spec"]["nodeName"] for pod in c.list("Pod", "kube-system", "k8s-app=kube-dns")]
    for *_, priority in loads:
        if priority:
            c.kubectl(f"create priorityclass priority-{priority} --value={priority}")
    for index in range(nodes):
        name, millicores, mebibytes, priority = loads[index % 3]
        name += f"-{index // 3 + 1}" if index >= 3 else ""
        node = f"node-{index + 1}"
        spec = {"priorityClassName": f"priority-{priority}"} if priority else {}
        count = system.count(node)
        requests = f"{millicores - 100 * count}m", f"{mebibytes - 70 * count}Mi"
        c.apply(build_pod(name, *requests, nodeName=node, **spec))
    c.settle()
    c.apply(build_pod("report", cpu, "512Mi"))
    c.settle()
    return c


def uneven(nodes=3):
    return fill(nodes, UNEVEN, "500m")


def type_uneven_loads(bench, type_line=None):
    """Load three nodes through a page's command line, and let its button create `report`."""
    for number, (name, cpu, memory, _) in enumerate(UNEVEN, 1):
        pod = build_pod(name, f"{cpu}m", f"{memory}Mi", nodeName=f"node-{number}")
        (type_line or bench.type)(f"echo '{json.dumps(pod)}' | kubectl create -f -")
    return bench.tab("Scheduler").use("new-pod")


def full():
    loads = ("batch", 3500, 2048, 400), ("backup", 3500, 3072, 200), ("render", 3500, 4096, 600)
    return fill(3, loads, "2")


def zones():
    c = Cluster()
    c.settle()
    c.kubectl(f"label node node-1 node-2 {ZONE}=a --overwrite")
    c.kubectl(f"label node node-3 {ZONE}=b --overwrite")
    store = cast.deployment("store", 4, image="nginx", readinessProbe=None)
    # In a rolling update, the old pods would count toward the spread of the new ones.
    store["spec"]["strategy"] = {"type": "Recreate"}
    store["spec"]["template"]["spec"]["containers"][0] |= REQUESTS
    c.apply(store)
    c.settle()
    return c
