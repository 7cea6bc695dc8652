"""Every item in the built-in packs can be solved, and passes only when it is solved.

`kubelab practice --test` runs each item with five seeds. These tests use one seed per item, cycling
through the five.
"""

from __future__ import annotations

import shutil
from dataclasses import replace

import pytest

from kubelab.learn.packs import packs
from kubelab.learn.packs.items import QUESTION
from kubelab.learn.packs.playing import helm
from kubelab.learn.tasks.selftest import check_item
from tests.support.tiers import mark_others, mark_promises

pytestmark = pytest.mark.slow

SEEDS = 5
EXAMS = ("cka", "ckad", "kcna")
ITEMS = [f"{pack}/{name}" for pack in EXAMS for name in packs.load_pack(pack).files]


def run_self_test(item):
    if item == "cka/user-certificate":
        # The package is unavailable in browsers, where the signer reports that it is missing.
        pytest.importorskip("cryptography")
    if "/helm-" in item and (reason := helm.explain_unavailable()):
        pytest.skip(reason)
    return check_item(*packs.resolve_location(item), seeds=[ITEMS.index(item) % SEEDS])


@pytest.mark.promise
@pytest.mark.parametrize("item", ITEMS)
def test_item_passes_only_when_solved(item, monkeypatch):
    load_item = packs.load_item
    monkeypatch.setattr(
        packs, "load_item", lambda *args: replace(load_item(*args), alternatives=(), cheats=())
    )
    found = run_self_test(item)
    # Some checks fail only for a cheat, which the next test tries.
    remarks = [remark for remark in found.remarks if "add a cheat" not in remark]
    assert not found.problems + remarks, "\n".join(found.format_lines())


@pytest.mark.sweep
@pytest.mark.parametrize(
    "item", mark_promises(ITEMS, ["cka/refused", "cka/drain", "ckad/cron-job", "ckad/canary"])
)
def test_every_alternative_passes_and_every_cheat_fails(item):
    found = run_self_test(item)
    assert not found.problems + found.remarks, "\n".join(found.format_lines())


@pytest.mark.parametrize("exam", EXAMS)
def test_exam_tasks_follow_the_domain_weights(exam):
    pack = packs.load_pack(exam)
    areas = [packs.load_item(pack, name).area for name in pack.files]
    assert set(areas) == set(pack.domains)
    for area, domain in pack.domains.items():
        assert abs(100 * areas.count(area) / len(areas) - domain.weight) < 13, area


def test_every_item_has_hints_cheats_or_explanations():
    for pack, name in map(packs.resolve_location, ITEMS):
        item = packs.load_item(pack, name)
        assert item.exam == pack.name, item.id
        if item.kind == QUESTION:
            assert all(option.because for option in item.options), item.id
        else:
            assert item.hints, item.id
            assert item.cheats, item.id
            assert item.alternatives, item.id


# Mistakes that a teacher might make: the item, its original text, the faulty text and the expected
# error.
SLIPS = [
    # The solution was typed from memory.
    ("ckad/name-for-a-host", "--external-name=", "--extern=", "unknown flag: --extern"),
    (
        "cka/read-only-account",
        "create role pod-reader -n $team",
        "create role pod-reader",
        "the solution fails “the ServiceAccount can get, list and watch pods in $team”",
    ),
    ("ckad/own-kind", "required: [every]", "required: [evry]", "spec.evry: Required value"),
    # The manifest file was renamed.
    (
        "cka/same-pod",
        "[web-and-service.yaml]",
        "[web-service.yaml]",
        "did you mean `web-and-service.yaml`?",
    ),
    # Part of the solution was accidentally copied into the setup.
    (
        "cka/user-certificate",
        "do: kubectl create namespace $ns",
        "do: |\n    "
        "kubectl create namespace $ns\n    kubectl create rolebinding ann -n $ns "
        "--clusterrole=edit "
        "--user=ann\n    kubectl create role deployer -n $ns --verb=get --resource=pods",
        "the solution stopped at line",
    ),
    # A check accepts anything or looks in the wrong place.
    (
        "ckad/exit-code",
        "  answer: $code",
        "  kubectl: get pod $pod -o name\n  matches: $pod",
        "every check passes before the task is solved",
    ),
    ("ckad/parallel-job", 'says: "3600"', "least: 1", "a cheat passes every check"),
    # A check accepts only the model solution.
    (
        "ckad/name-for-a-host",
        "matches: ^$host\\.?$",
        "says: $host",
        "alternative 1 fails",
    ),
    # A name is hard-coded, although it varies with the seed.
    (
        "ckad/named-port",
        "deployment $app --port=80 --target-port=web",
        "deployment mail --port=80 --target-port=web",
        'deployments.apps "mail" not found',
    ),
    # The command uses shell syntax that packs do not support.
    (
        "cka/lost-database",
        "--prefix --tail=-1",
        "--prefix --tail=-1 | grep ERROR",
        "pipes are not supported",
    ),
    # Either two options are true or none is.
    (
        "kcna/no-policy",
        "gives: timeout",
        "gives: 200",
        "options a and b are true; exactly one must",
    ),
    (
        "kcna/lost-label",
        "count: 4",
        "count: 5",
        "no option is true; exactly one must be true\n  a) looked at",
    ),
]


@pytest.mark.parametrize(("item", "right", "wrong", "said"), mark_others(SLIPS, "sweep", keep=4))
def test_authoring_mistake_is_reported_with_its_location(tmp_path, item, right, wrong, said):
    pack, name = packs.resolve_location(item)
    copy = tmp_path / "week3"
    shutil.copytree(pack.folder, copy)
    file = copy / f"{name}.yaml"
    text = file.read_text()
    assert right in text
    file.write_text(text.replace(right, wrong))
    found = check_item(*packs.resolve_location(f"{copy}/{name}"), seeds=[1])
    expected = said.replace("$team", packs.load_item(pack, name, 1).names.get("team", ""))
    assert expected in "\n".join(found.problems), "\n".join(found.format_lines())
