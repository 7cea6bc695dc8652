"""The endpoints lab catches realistic mistakes, and accepts different designs."""

import pytest

from kubelab import diy
from tests.learn.diy.sweep import assert_caught, assert_passes, mutate
from tests.support.tiers import mark_others, mark_promises

pytestmark = pytest.mark.slow

WRONG = {
    "ignores namespaces": ("lists pod staging/", ("same_namespace and ", "")),
    "matches any one label": (
        "does not match the selector",
        (
            'diy.matches(service["spec"]["selector"], pod)',
            'bool(service["spec"]["selector"].items() & pod["metadata"]["labels"].items())',
        ),
    ),
    "keeps finished pods": ("has the phase Failed", ('("Succeeded", "Failed")', "()")),
    "takes Running for ready": (
        "ready=True",
        ("serving = is_ready(pod)", 'serving = pod["status"]["phase"] == "Running"'),
    ),
    "drops unready pods": ("is missing", ("and is_reachable(pod):", "and is_ready(pod):")),
    "keeps terminating pods ready": ("ready=True", ("(serving and not terminating)", "serving")),
    "copies ready to serving": ("serving=False", ('"serving": serving', '"serving": ready')),
    "forgets the old labels": ("does not match the selector", ("in (old, new)", "in [new or old]")),
    "rebuilds every Service": ("never selected", ("def find_services", "def unused")),
}

FIND = "        versions = ["
# Mistakes that a fixed example story catches, with the stage that it belongs to.
WRONG_IN_STAGE = {
    "misses a move from one Service to another": (
        4,
        "web-3",
        (
            "        versions = [pod for pod in (old, new) if pod is not None]",
            "        was_member = old and any(selects(service, old) for service in services)\n"
            "        versions = [old] if was_member else [new or old]",
        ),
    ),
    "assumes the default namespace": (
        1,
        "Service staging/web",
        ('service["metadata"]["namespace"] ==', '"default" =='),
    ),
    "keeps Succeeded pods": (1, "phase Succeeded", ('("Succeeded", "Failed")', '("Failed",)')),
    "drops Pending pods": (
        1,
        "web-init is missing",
        ('not in ("Succeeded", "Failed")', '== "Running"'),
    ),
    "returns nothing": (1, "must return a list", ("return endpoints", "pass")),
    "takes Unknown for ready": (2, "ready=True", ('== "True"', '!= "False"')),
    "never publishes terminating pods": (
        3,
        "ready=False",
        ("always_ready or (serving and", "(always_ready or serving) and ("),
    ),
    "ignores deletions": (
        4,
        "no longer exists",
        (FIND, f"        if new is None:\n            return []\n{FIND}"),
    ),
    "forgets the new labels": (4, "web-3 is missing", ("in (old, new)", "in [old or new]")),
    "finds only one Service": (4, "ready=True", ("in versions)]", "in versions)][:1]")),
}


class Remembering(diy.EndpointsController):
    """Remembers which Services list each pod, instead of looking at the pod's old version."""

    def __init__(self):
        self.members = {}

    def is_member(self, service, pod):
        labels = pod["metadata"].get("labels", {})
        return pod["metadata"]["namespace"] == service["metadata"]["namespace"] and all(
            labels.get(key) == value for key, value in service["spec"]["selector"].items()
        )

    def build_endpoints(self, service, pods):
        pods = [pod for pod in pods if self.is_member(service, pod)]
        self.members[service["metadata"]["uid"]] = {pod["metadata"]["uid"] for pod in pods}
        endpoints = []
        for pod in pods:
            if pod["status"].get("podIP") and pod["status"]["phase"] in ("Pending", "Running"):
                conditions = {row["type"]: row["status"] for row in pod["status"]["conditions"]}
                endpoint = {"pod": pod, "serving": conditions.get("Ready") == "True"}
                endpoint["ready"] = endpoint["serving"]
                if pod["metadata"].get("deletionTimestamp"):
                    endpoint.update(ready=False, terminating=True)
                if service["spec"].get("publishNotReadyAddresses"):
                    endpoint["ready"] = True
                endpoints.append(endpoint)
        return endpoints

    def find_services(self, old, new, services):
        uid = (new or old)["metadata"]["uid"]
        return [
            service
            for service in services
            if uid in self.members.get(service["metadata"]["uid"], ())
            or (new and self.is_member(service, new))
        ]


@pytest.mark.parametrize("name", mark_others(WRONG, "sweep", keep=1))
def test_a_wrong_solution_is_caught(name):
    words, *edits = WRONG[name]
    assert_caught(mutate("endpoints", *edits), words)


@pytest.mark.parametrize("name", mark_others(WRONG_IN_STAGE, "sweep", keep=1))
def test_an_example_story_catches_a_wrong_solution(name):
    stage, words, edit = WRONG_IN_STAGE[name]
    result = diy.test(mutate("endpoints", edit), stage=stage)
    assert not result.passed
    assert words in result.violation, result


@pytest.mark.sweep
def test_a_wrong_result_from_find_services_fails_only_the_last_stage():
    result = diy.test(mutate("endpoints", ("in (old, new)", "in ()")))
    assert "✗ Stage 4" in str(result)
    assert "find_services" in result.hint


def test_a_condition_that_is_none_counts_as_false():
    program = mutate(
        "endpoints",
        ('"publishNotReadyAddresses", False', '"publishNotReadyAddresses"'),
        ("always_ready or ", ""),
        ("not terminating)", "not terminating) or always_ready"),
    )
    diy.test(program, stage=3).assert_passed()


@pytest.mark.sweep
@pytest.mark.parametrize(
    "program", mark_promises([diy.get_lab("endpoints").solution, Remembering], 1)
)
def test_a_correct_solution_passes(program):
    assert_passes(program)
