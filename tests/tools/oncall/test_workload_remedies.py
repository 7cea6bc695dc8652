"""A remedy that is called certain gives a workload all of its pods."""

import itertools

import pytest

from kubelab import Cluster
from kubelab.tools.oncall.answer import CERTAIN
from tests.support.tiers import mark_others

CASES = list(
    itertools.product(
        [("Deployment", 16), ("StatefulSet", 9), ("ReplicaSet", 9), ("Deployment", 7), ("Job", 9)],
        ["nothing", "taint", "cordon"],
    )
)


def build_workload(kind, count):
    labels = {"app": "web"}
    container = {"name": "web", "image": "nginx", "resources": {"requests": {"cpu": "500m"}}}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
    spec = {"replicas": count, "selector": {"matchLabels": labels}, "template": template}
    if kind == "Job":
        template["spec"]["restartPolicy"] = "Never"
        spec = {"parallelism": count, "completions": count, "template": template}
    version = "batch/v1" if kind == "Job" else "apps/v1"
    return {"apiVersion": version, "kind": kind, "metadata": {"name": "web"}, "spec": spec}


def list_remedies(answer):
    own = list(answer.remedies) if answer.sure == CERTAIN else []
    return own + [one for part in answer.parts for one in list_remedies(part)]


@pytest.mark.slow
@pytest.mark.parametrize(("workload", "obstacle"), mark_others(CASES, "sweep", keep=1), ids=str)
def test_each_remedy_works_for_all_pods(workload, obstacle):
    kind, count = workload
    c = Cluster(nodes=0)
    c.add_nodes(2, cpu=2, memory="4Gi")
    c.settle()
    if obstacle != "nothing":
        c.kubectl("cordon node-2" if obstacle == "cordon" else "taint node node-2 a=b:NoSchedule")
    c.apply(build_workload(kind, count))
    c.run(60)
    remedies = list_remedies(c.diagnose(f"{kind.lower()}/web"))
    assert remedies
    for remedy in remedies:
        twin = c.fork()
        remedy(twin)
        twin.run(400)
        assert twin.diagnose(f"{kind.lower()}/web").state == "Healthy", remedy.words
        assert [pod["status"]["phase"] for pod in twin.list("Pod", "default")] == [
            "Running"
        ] * count
