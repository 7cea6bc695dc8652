"""Notebook 22: ways to get the database back after its node has failed."""

from __future__ import annotations

from kubelab.learn import worlds
from tests.learn.case import Case
from tests.support.tidy import ROOT


@worlds.cache_clusters
def start(seed):
    c = worlds.build_hidden_cluster(6, seed, dns=False)
    # This puts the database pod of zone b on node-3.
    c.kubectl("cordon node-4")
    c.apply(ROOT / "notebooks/manifests/oncall.yaml")
    c.settle()
    c.kubectl("uncordon node-4")
    c.faults.stop_node("node-3")
    c.run(400)
    return c


def after(command):
    def make(seed):
        c = start(seed)
        c.kubectl(command)
        return c

    return make


def restart_node(seed):
    c = start(seed)
    c.faults.start_node("node-3")
    return c


NO_RULE = '{"spec": {"template": {"spec": {"affinity": null}}}}'
CASES = {
    "22.1": Case(
        start,
        {
            "delete the node": after("delete node node-3"),
            "force the deletion": after(
                "delete pods -n shop --field-selector spec.nodeName=node-3 --force --grace-period=0"
            ),
        },
        {
            "restart the node": restart_node,
            "scale down": after("scale deployment db -n shop --replicas=2"),
            "drop the rule": after(f"patch deployment db -n shop -p '{NO_RULE}'"),
        },
    )
}
