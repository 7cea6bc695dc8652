"""A chapter gives the true reason for where a pod went."""

import re
from random import Random

import pytest

from kubelab import Cluster, views
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from tests.explain.laws.test_counts import read_homes, tell
from tests.views.browser import cast
from tests.views.laws.claims import SEEDS, Claims
from tests.views.laws.decisions import build_cluster, build_pod, decide, draw_preferences

# These plugins act only on request, so a chapter must name the one that decides.
NOTABLE = {"NodeAffinity", "InterPodAffinity", "TaintToleration"}


@pytest.mark.parametrize("seed", SEEDS)
def test_the_credited_plugin_separates_the_winner_from_the_runner_up(seed):
    chance = Random(seed)
    cluster = build_cluster(chance, 6)
    with Claims(seed) as claims:
        for number in range(12):
            spec = draw_preferences(chance)
            if number % 2:
                spec["tolerations"] = [{"operator": "Exists", "effect": "NoSchedule"}]
            cpu = 3600 if number == 10 else None
            true = decide(cluster, build_pod(chance, f"pod{number}", cpu, **spec))
            text = " ".join(
                f"{chapter.title}. {chapter.why}"
                for chapter in views.architecture(cluster, by="chapter").chapters
                if any(one.kind is MilestoneKind.SCHEDULED for one in chapter.milestones)
            )
            claims.check(text, f"{true.name} to @", true.winner)
            claims.check(text, "of the # nodes that passed", len(true.feasible))
            true.check_blame(claims, text)
            credited = {plugin for (plugin,) in claims.find(text, "lead comes from @")}
            decisive = true.list_decisive()
            assert credited <= decisive, (text, true.points)
            assert credited or not decisive or decisive - NOTABLE, (text, true.points)
            claims.each(
                "a plugin that only the runner-up reveals", credited - true.list_decisive(min)
            )
            for node, key in claims.find(text, "allows @ despite its taint @"):
                taints = true.model.by_name[node]["spec"]["taints"]
                assert node == true.winner and any(key.split(":")[0] in t["key"] for t in taints)


@pytest.mark.parametrize("seed", SEEDS)
def test_replicas_are_told_with_the_nodes_that_the_last_one_found_full(seed):
    count, cluster = Random(seed).randint(2, 3), Cluster(nodes=3, dns=False, seed=seed)
    cluster.apply(cast.deployment("web", 0, resources={"requests": {"cpu": "3"}}))
    cluster.settle()
    text = tell(cluster, f"kubectl scale deployment web --replicas={count}")
    (nodes,) = re.findall("For one pod of web, (.+) no room for the requested 3 CPU", text)
    full = set(re.findall(r"node-\d+", nodes))
    assert len(full) == count - 1 and full < set(read_homes(cluster).values())
