"""Each fix that is offered mends the app, and no remedy takes anything from a bystander."""

import pytest
import yaml

from kubelab import ApiError, KubectlError
from kubelab.explain.story import get_story
from tests.explain.edits import test_blame
from tests.explain.links import slips
from tests.explain.links.bystanders import add_bystanders, observe
from tests.support.tiers import mark_others

WORKLOADS = ("Deployment", "StatefulSet", "Pod", "Service")


def iter_omissions(app):
    """Leave out one object, so that the nearest candidate is a bystander's."""
    objects = slips.read_app(app)[1]
    for one in (one for one in objects if one["kind"] in slips.MOVABLE):
        name, others = one["metadata"]["name"], [it for it in objects if it is not one]
        yield slips.Slip(app, f"{app}-without-{one['kind']}", others, name, name)


SLIPS = {
    one.name: one for app in slips.APPS for one in (*iter_omissions(app), *slips.iter_slips(app))
}
CASES = [(name, mode) for name in SLIPS for mode in ("new", "edited") if "without" not in name]
CASES += [(name, "new") for name in SLIPS if "without" in name]
KEPT = [("ferry-without-PersistentVolumeClaim", "new"), CASES[1]]


def iter_remedies(answer):
    yield from answer.remedies
    for part in answer.parts:
        yield from iter_remedies(part)


def list_offers(c, objects):
    """Return each command on offer, and whether it is called a fix."""
    ending = get_story(c, len(c.trace)).list_chapters(c)[-1].ending
    offers = {" && ".join(one.commands): one.is_fix for one in (ending.mends if ending else ())}
    for one in (one for one in objects if one["kind"] in WORKLOADS):
        meta = one["metadata"]
        answer = c.diagnose(f"{one['kind']}/{meta['name']}", namespace=meta.get("namespace"))
        for remedy in iter_remedies(answer):
            # The other remedies promise only a node or an admitted pod.
            offers[remedy.command] = offers.get(remedy.command) or remedy.cost == 0
    return {command: is_fix for command, is_fix in offers.items() if command}


@pytest.mark.slow
@pytest.mark.parametrize(("name", "mode"), mark_others(CASES, "sweep", keep=KEPT))
def test_a_fix_mends_the_app_and_spares_the_bystanders(name, mode):
    slip = SLIPS[name]
    c = slips.prepare(slip.app).fork()
    names = add_bystanders(c, slip.right, slip.wrong)
    try:
        for objects in [slips.read_app(slip.app)[1]] * (mode == "edited") + [slip.objects]:
            c.apply(yaml.safe_dump_all(objects))
            c.run(70)
    except (ApiError, KubectlError):
        pytest.skip("the API server refuses this slip")
    slips.find_failure(c, slip.app)
    before = observe(c, names)
    for command, is_fix in list_offers(c, slip.objects).items():
        fork = c.fork()
        fork.terminal(command)
        fork.run(150)
        assert observe(fork, names) == before, command
        assert not (is_fix and slips.find_failure(fork, slip.app)), command


EDITS = [(name, count) for count in (0, 3) for name in test_blame.HARMFUL]


@pytest.mark.slow
@pytest.mark.parametrize(("name", "count"), mark_others(EDITS, "sweep", keep=1))
def test_a_fix_for_an_edit_mends_the_app_and_spares_the_bystanders(name, count):
    c = test_blame.start()
    names = add_bystanders(c, "web", "settings")
    test_blame.apply_edits(c, test_blame.HARMFUL[name], *test_blame.HARMLESS[:count], seconds=40)
    before, remedies = observe(c, names), list(iter_remedies(c.diagnose("deployment/web")))
    assert remedies and not test_blame.is_healthy(c)
    for remedy in remedies:
        remedy(fork := c.fork())
        fork.run(60)
        assert test_blame.is_healthy(fork), remedy.words
        assert observe(fork, names) == before, remedy.words
