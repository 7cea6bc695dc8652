"""Preferred pod affinity scores, compared with the results in upstream's scheduler tests.

Each case is one line that lists the nodes and their topology (c and i are regions, 1 and 2 are
zones), the running pods with their labels and preferences, the new pod, and the scores.
`+5s/region` is a preferred affinity of weight 5 for pods labeled s in the same region. `-5t/az` is
a preferred anti-affinity for pods labeled t, and `!s/region` is a required affinity.
"""

from __future__ import annotations

import re
from typing import Any

import pytest

from kubelab.api.objects import Obj, freeze
from tests.control_plane.scheduler.lab import Lab, node, pod

CASES = """
a=c b=i d=1 | a:s b:t d:s | s +5s/region | a100 b0 d0
a=c b=c1 d=i | a:s | x +5s/region | a100 b100 d0
a=c b=i d=c e=c f=i | a:t a:t b:t d:t e:t f:t | s +6t/region | a100 b0 d100 e100 f0
a=c b=i d=1 | a:s b:t d:s | s +8t/region +2*/region | a20 b100 d0
a=c b=i d=1 | a:s+5s/region b:t+6t/region | t | a0 b100 d0
a=c b=i d=1 | a:s!s/region!*/region b:t!s/region!*/region | s | a100 b100 d0
a=1 b=c | a:s b:t | s -5s/az | a0 b100
a=1 b=c | a:s b:s | s -5s/az | a0 b100
a=1 b=i | a:s a:s b:t | s -5s/az | a0 b100
a=1 b=2 | a:s-5t/az b:t-5s/az | t | a0 b100
a=c b=1 | a:s b:s | s +8s/region -5t/az | a100 b0
a=c1 b=i d=c e=c f=i | a:s a:s b:s d:s d:s e:s f:s | s +8s/region -5t/az | a100 b0 d100 e100 f0
a=c b=1 d=i e=2 | a:s b:t d:x+8s/region-5t/az e:x-5s/az | s +8s/region -5t/az | a100 b0 d100 e0
a=c b=c | a:s b:x+8s/region-5t/az | s | a0 b0
"""
PLACES = {"c": ("region", "China"), "i": ("region", "India"), "1": ("az", "1"), "2": ("az", "2")}


def near_and_far(text: str, **more: Any) -> dict[str, Any]:
    """Parse a pod's affinity from the case notation."""
    found: dict[str, dict[str, list[Any]]] = {}
    for sign, weight, label, key in re.findall("([-+!])([0-9]*)([a-z*])/([a-z]+)", text):
        expression: dict[str, Any] = {"key": "app", "operator": "Exists"}
        if label != "*":
            expression = {"key": "app", "operator": "In", "values": [label]}
        term = {"topologyKey": key, "labelSelector": {"matchExpressions": [expression]}, **more}
        part = found.setdefault("podAntiAffinity" if sign == "-" else "podAffinity", {})
        if sign == "!":
            part.setdefault("requiredDuringSchedulingIgnoredDuringExecution", []).append(term)
        else:
            weighted = {"weight": int(weight), "podAffinityTerm": term}
            part.setdefault("preferredDuringSchedulingIgnoredDuringExecution", []).append(weighted)
    return {"affinity": found} if found else {}


def told(scores: dict[str, int] | None) -> str:
    """Format scores in the case notation."""
    return " ".join(f"{name}{score}" for name, score in (scores or {}).items())


def nodes_of(text: str) -> list[Obj]:
    """Parse nodes and their topology from the case notation."""
    pairs = (word.split("=") for word in text.split())
    return [node(name, labels=dict(PLACES[place] for place in places)) for name, places in pairs]


@pytest.mark.parametrize("case", CASES.strip().splitlines())
def test_pod_affinity_scores_match_the_real_scheduler(case: str) -> None:
    """Preferences of both new and running pods count. A required affinity adds 1 per pod."""
    nodes, pods, incoming, expected = (part.strip() for part in case.split("|"))
    running = [
        pod(f"p{at}", on=word[0], labels={"app": word[2]}, **near_and_far(word))
        for at, word in enumerate(pods.split())
    ]
    new = pod("new", labels={"app": incoming[0]}, **near_and_far(incoming))
    assert told(Lab(nodes_of(nodes), running).scores(new, "InterPodAffinity")) == expected


TEAMS = {"one": "red", "two": "red", "three": "blue", "four": "blue"}


@pytest.mark.parametrize(
    ("places", "expected"),
    [
        ("a:one a:one a:three b:two", "a100 b0"),
        ("a:one a:one a:four b:two", "a100 b0"),
    ],
)
def test_term_covers_named_and_selected_namespaces(places: str, expected: str) -> None:
    spaces = [
        freeze(
            {
                "apiVersion": "v1",
                "kind": "Namespace",
                "metadata": {"name": name, "labels": {"team": team}},
            }
        )
        for name, team in TEAMS.items()
    ]
    where = {"namespaces": ["four"], "namespaceSelector": {"matchLabels": {"team": "red"}}}
    running = [
        pod(f"p{at}", on=word[0], namespace=word[2:], labels={"app": "s"})
        for at, word in enumerate(places.split())
    ]
    new = pod("new", namespace="one", labels={"app": "s"}, **near_and_far("+5s/region", **where))
    lab = Lab(nodes_of("a=c b=i"), running, spaces)
    assert told(lab.scores(new, "InterPodAffinity")) == expected


@pytest.mark.parametrize(("sign", "expected"), [("+", "a100 b0 d0"), ("-", "a0 b100 d100")])
def test_preferences_of_running_pods_use_namespace_selectors(sign: str, expected: str) -> None:
    space = {"name": "one", "labels": {"team": "red"}}
    spaces = [freeze({"apiVersion": "v1", "kind": "Namespace", "metadata": space})]
    where = {"namespaces": ["four"], "namespaceSelector": {"matchLabels": {"team": "red"}}}
    running = [
        pod("p", on="a", labels={"app": "s"}, **near_and_far(f"{sign}5s/region", **where)),
        pod("q", on="b", labels={"app": "t"}, **near_and_far("+6t/region")),
    ]
    lab = Lab(nodes_of("a=c b=i d=1"), running, spaces)
    new = pod("new", namespace="one", labels={"app": "s"})
    assert told(lab.scores(new, "InterPodAffinity")) == expected
