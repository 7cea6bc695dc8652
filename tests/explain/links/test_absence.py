"""An object that is simply missing gets no likely candidate."""

import pytest

from kubelab.api.helpers.links.record import Grade
from kubelab.explain.story import get_story
from tests.explain.links import slips
from tests.support.tiers import mark_others

CASES = [
    (app, at)
    for app in slips.APPS
    for at, one in enumerate(slips.read_app(app)[1])
    if one["kind"] in (*slips.MOVABLE, "PersistentVolume", "ClusterRole", "Gateway")
]


@pytest.mark.slow
@pytest.mark.parametrize(("app", "at"), mark_others(CASES, "sweep", keep=2))
def test_a_missing_object_is_no_slip(app, at):
    objects = slips.read_app(app)[1]
    c = slips.start(app, objects[:at] + objects[at + 1 :])
    slips.find_failure(c, app)
    miss = get_story(c, len(c.trace)).list_chapters(c)[-1].ending.miss
    if objects[at]["kind"] == "PersistentVolume":
        # Without its volume, the claim looks like one from a cluster that has other classes.
        assert (miss.noun, miss.found.value) == ("StorageClass", "standard")
    else:
        assert miss is None or miss.grade is not Grade.LIKELY
