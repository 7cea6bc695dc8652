"""Every pod affected by a drain or a lost node is reported, especially if it is not replaced."""

from __future__ import annotations

import json
from typing import Any

import pytest

from kubelab import Cluster
from kubelab.tools.imported.dump import RefusedResource
from kubelab.tools.oncall import changes
from kubelab.tools.oncall.unknowns import ChangeEffects, list_unknowns

pytestmark = pytest.mark.slow

# A typical dump, without PriorityClasses or ServiceAccounts.
KINDS = "nodes,pods,ns,deploy,rs,sts,jobs,cronjobs,svc,pvc,pv,sc,pdb,quota,hpa"
EVERYWHERE = {"tolerations": [{"operator": "Exists"}]}


def workload(name: str, kind: str = "Deployment", spec: Any = None, **more: Any) -> dict[str, Any]:
    """Build a workload with one pod on each of three nodes."""
    labels = {"matchLabels": {"app": name}}
    spread = {
        "maxSkew": 1,
        "topologyKey": "kubernetes.io/hostname",
        "labelSelector": labels,
        "whenUnsatisfiable": "ScheduleAnyway",
    }
    container = {"name": "a", "image": f"corp/{name}", "resources": {"requests": {"cpu": "100m"}}}
    pod = {"containers": [container], "topologySpreadConstraints": [spread], **(spec or {})}
    template = {"metadata": {"labels": {"app": name}}, "spec": pod}
    return {
        "apiVersion": "apps/v1",
        "kind": kind,
        "metadata": {"name": name},
        "spec": {"replicas": 3, "selector": labels, "template": template, **more},
    }


def database() -> dict[str, Any]:
    """Build a StatefulSet with one volume per pod."""
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    made = workload(
        "db", "StatefulSet", volumeClaimTemplates=[{"metadata": {"name": "data"}, "spec": claim}]
    )
    mounts = [{"name": "data", "mountPath": "/data"}]
    made["spec"]["template"]["spec"]["containers"][0]["volumeMounts"] = mounts
    return made


def quota(**hard: str) -> dict[str, Any]:
    return {
        "apiVersion": "v1",
        "kind": "ResourceQuota",
        "metadata": {"name": "q"},
        "spec": {"hard": hard},
    }


def dumped(*objects: Any) -> dict[str, Any]:
    """Run the objects on a three-node cluster and return kubectl's dump of it."""
    there = Cluster(nodes=3)
    there.settle()
    for obj in objects:
        there.apply(obj)
        there.run(20)
    return json.loads(there.kubectl(f"get {KINDS} -A -o json"))


def copy_of(dump: dict[str, Any]) -> Cluster:
    """Build a settled cluster from a dump."""
    cluster = Cluster.from_dump(dump)
    cluster.settle()
    return cluster


def item(dump: dict[str, Any], kind: str, name: str) -> dict[str, Any]:
    """Return the first object of a kind whose name starts with `name`."""
    found = (one for one in dump["items"] if one["kind"] == kind)
    return next(one for one in found if one["metadata"]["name"].startswith(name))


def unreplaced(outcome: Any) -> dict[str, tuple[int, str]]:
    """Return the number of pods that are not replaced and the reason, keyed by owner."""
    return {one.owner: (len(one.pods), one.reason) for one in outcome.unreplaced}


@pytest.fixture(scope="module")
def shop() -> Cluster:
    """A plain workload, a database, and a workload with a cache that tolerates all taints."""
    cache = {**EVERYWHERE, "volumes": [{"name": "cache", "emptyDir": {}}]}
    return copy_of(dumped(workload("web"), database(), workload("sticky", spec=cache)))


def test_some_pods_of_a_lost_node_are_never_replaced(shop: Cluster) -> None:
    """A StatefulSet waits for its old pod, and a pod that tolerates the taint is never evicted."""
    found = changes.simulate_change(shop, "lose", ["node-1"])
    assert found.moved["default/web"] == 1
    told = unreplaced(found)
    assert sorted(told) == ["default/db", "default/sticky"]
    assert "StatefulSet waits until the old pod is gone" in told["default/db"][1]
    assert told["default/sticky"] == (
        1,
        "it tolerates an unreachable node indefinitely, so it is never evicted",
    )
    assert "2 pods are not replaced on another node" in found.text()
    assert len(found.to_dict()["unreplaced"]) == 2


def test_suggested_fix_for_a_statefulset_works(shop: Cluster) -> None:
    def change(fork: Cluster) -> None:
        fork.faults.stop_node("node-1")
        fork.run(400)
        fork.delete("Node", "node-1")

    found = shop.what_if(change, seconds=600)
    assert "default/db" not in unreplaced(found)
    assert [one.owner for one in found.waiting] == ["default/db"]


def test_pending_eviction_is_reported_before_it_happens(shop: Cluster) -> None:
    found = shop.what_if(lambda fork: fork.faults.stop_node("node-1"), seconds=120)
    assert unreplaced(found)["default/web"] == (
        1,
        "it has not been evicted yet, because it tolerates an unreachable node for 5 minutes",
    )


def test_nothing_is_evicted_when_all_nodes_are_unreachable(shop: Cluster) -> None:
    found = changes.simulate_change(shop, "lose", ["node-1", "node-2", "node-3"])
    count, reason = unreplaced(found)["default/web"]
    assert (count, found.moved) == (3, {})
    assert "evictions slow down or stop" in reason


def test_drain_evicts_each_pod_once(shop: Cluster) -> None:
    """A pod that tolerates the cordon returns to the same node and loses its cache."""
    found = changes.simulate_change(shop, "drain", ["node-1"])
    assert found.seconds < 120
    assert "default/sticky" not in found.moved
    assert unreplaced(found) == {
        "default/sticky": (1, "it tolerates the cordon, so its replacement lands on the same node")
    }
    assert [name.split("-")[0] for name in found.emptied] == ["default/sticky"]


def test_unread_priority_class_is_inferred_from_pods(shop: Cluster) -> None:
    node = shop.list("Pod", "kube-system")[0]["spec"]["nodeName"]
    assert changes.simulate_change(shop, "drain", [node]).moved["kube-system/coredns"] >= 1
    assert "PriorityClass" in str(shop.imported)


def test_replacement_rejected_by_a_quota_is_reported() -> None:
    cluster = copy_of(dumped(database(), workload("web"), quota(pods="4")))
    told = unreplaced(changes.simulate_change(cluster, "drain", ["node-1"]))
    assert sorted(told) == ["default/db", "default/web"]
    assert all(
        reason.startswith("its replacement is rejected: exceeded quota")
        for _, reason in told.values()
    )


def test_scale_down_is_not_reported_as_a_loss(shop: Cluster) -> None:
    found = changes.simulate_change(shop, "scale", ["deploy/web=1", "sts/db=1"])
    assert (found.outcome.moved, found.outcome.lost, found.outcome.unreplaced) == ({}, (), ())
    assert {one.owner: one.after for one in found.outcome.scaled_down} == {
        "default/web": 1,
        "default/db": 1,
    }
    assert not found.outcome.exclude_owners({"default/web", "default/db"}).has_effect


@pytest.mark.sweep
def test_cron_job_pods_are_not_reported_as_moved() -> None:
    pod = {"restartPolicy": "Never", "containers": [{"name": "a", "image": "kubelab/job"}]}
    spec = {"schedule": "* * * * *", "jobTemplate": {"spec": {"template": {"spec": pod}}}}
    cron = {"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "c"}, "spec": spec}
    cluster = Cluster(nodes=2)
    cluster.apply(cron)
    assert cluster.run_until(lambda c: c.list("Pod", "default"), timeout=120)
    cluster.run(3)
    assert not cluster.what_if(lambda fork: None, seconds=300).has_effect
    found = cluster.what_if(lambda fork: fork.kubectl("cordon node-1 node-2"), seconds=180)
    assert [(one.owner, len(one.pods)) for one in found.waiting] == [("default/c", 3)]


def test_pods_of_unsimulated_controllers_are_reported_as_uncertain() -> None:
    alone = {"nodeName": "node-1", "containers": [{"name": "a", "image": "corp/kafka"}]}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "kafka-0"}, "spec": alone}
    dump = dumped(workload("batch"), pod)
    owner = {"apiVersion": "example.com/v1", "kind": "PodSet", "name": "kafka", "uid": "set"}
    item(dump, "Pod", "kafka")["metadata"]["ownerReferences"] = [{**owner, "controller": True}]
    item(dump, "Node", "node-1")["metadata"]["labels"]["node-role.kubernetes.io/control-plane"] = ""
    for kind in ("Deployment", "ReplicaSet"):
        item(dump, kind, "batch")["spec"]["template"]["spec"]["schedulerName"] = "volcano"
    found = changes.simulate_change(copy_of(dump), "lose", ["node-1"])
    assert found.unsure == (
        "whether the PodSet controller replaces default/kafka-0",
        "whether the scheduler volcano can place 1 pod from default/batch",
        "whether the control plane survives losing 1 of its 1 node",
    )
    assert not found.waiting


def test_answer_warns_that_an_autoscaler_will_undo_scaling() -> None:
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}
    spec = {"minReplicas": 3, "maxReplicas": 4, "scaleTargetRef": target}
    scaler = {
        "apiVersion": "autoscaling/v2",
        "kind": "HorizontalPodAutoscaler",
        "metadata": {"name": "web"},
        "spec": spec,
    }
    cluster = copy_of(dumped(workload("web"), scaler))
    assert (
        "scales it between 3 and 4"
        in changes.simulate_change(cluster, "scale", ["deploy/web=9"]).text()
    )
    budgets, quotas = changes.simulate_change(cluster, "drain", ["node-1"]).unsure
    assert "PodDisruptionBudgets" in budgets and "ResourceQuotas" in quotas


def test_unread_budgets_matter_only_for_evictions() -> None:
    cluster = copy_of(dumped())
    refused = (RefusedResource("poddisruptionbudgets.policy", 403, "forbidden"),)
    cluster.imported.facts = cluster.imported.facts._replace(refused=refused, is_complete=True)
    assert not list(list_unknowns(cluster, cluster, ChangeEffects(True, True, False, ())))
    node = cluster.list("Pod", "kube-system")[0]["spec"]["nodeName"]
    assert "may block evictions" in changes.simulate_change(cluster, "drain", [node]).text()


def test_two_budgets_block_an_eviction_forever() -> None:
    spec = {"maxUnavailable": 3, "selector": {"matchLabels": {"app": "web"}}}
    budgets = [
        {
            "apiVersion": "policy/v1",
            "kind": "PodDisruptionBudget",
            "metadata": {"name": name},
            "spec": spec,
        }
        for name in ("one", "other")
    ]
    text = changes.simulate_change(
        copy_of(dumped(workload("web"), budgets)), "drain", ["node-1"]
    ).text()
    assert "block 1 eviction." in text
    assert "more than one budget can never be evicted: default/web-" in text


@pytest.mark.sweep
def test_capacity_estimate_respects_quotas() -> None:
    cluster = copy_of(dumped(workload("web"), quota(cpu="850m", pods="20")))
    found = changes.simulate_change(cluster, "fit", ["deploy/web"])
    assert found.numbers["allowed"] == 5 < found.numbers["fit"]
    assert "the quota q allows only 5 more, limited by cpu" in found.text()
    assert (
        "has 8 of 30 pods ready"
        in changes.simulate_change(cluster, "scale", ["deploy/web=30"]).text()
    )


def test_new_statefulset_pods_get_their_own_volumes(shop: Cluster) -> None:
    assert len(changes.simulate_change(shop, "fit", ["sts/db"]).numbers["nodes"]) == 3


def test_statefulset_trial_pod_has_its_real_claims() -> None:
    cluster = copy_of(dumped(quota(pods="2"), database()))
    (part,) = cluster.diagnose("sts/db").parts
    assert part.reasons[0].startswith("exceeded quota: q")
    assert [one.words for one in part.remedies] == ["raise the quota q to pods=3"]
