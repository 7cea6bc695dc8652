"""After any one slip in a working app, the picture has both values, and its remedy works."""

import html
import re

import pytest

from kubelab import ApiError, KubectlError, views
from kubelab.api.helpers.links.record import Grade
from kubelab.explain.story import get_story
from tests.explain.links import slips
from tests.support.tiers import mark_others

SLIPS = [slip for app in slips.APPS for slip in slips.iter_slips(app)]
SECRET_VALUES = ("hunter2", "aHVudGVy")


def read_page(view):
    state = view.state()
    words = html.unescape(re.sub("<[^>]+>", " ", state["picture"].svg()))
    return f"{state['head']['sentence']['text']} {words}", state


def get_ending(c):
    return get_story(c, len(c.trace)).list_chapters(c)[-1].ending


@pytest.mark.slow
@pytest.mark.parametrize("app", slips.APPS)
def test_a_working_app_has_no_miss(app):
    c = slips.start(app, slips.read_app(app)[1])
    assert get_ending(c).miss is None
    assert not slips.find_failure(c, app)
    assert get_ending(c).miss is None


@pytest.mark.slow
@pytest.mark.parametrize(
    "name",
    mark_others([one.name for one in SLIPS], "sweep", keep=[one.name for one in SLIPS[::14]]),
)
def test_a_slip_is_shown_and_mended(name):
    slip = next(one for one in SLIPS if one.name == name)
    try:
        c = slips.start(slip.app, slip.objects)
    except (ApiError, KubectlError):
        pytest.skip("the API server refuses this slip")
    if not (component := slips.find_failure(c, slip.app)):
        assert get_ending(c).miss is None
        return
    ending = get_ending(c)
    assert ending.miss, views.architecture(c).state()["head"]["sentence"]["text"]
    for view in (views.architecture(c), getattr(views, component)(c)):
        text, state = read_page(view)
        sentence = state["head"]["sentence"]["text"]
        assert slip.right in sentence and slip.wrong in sentence, sentence
        assert not any(value in f"{text} {state['head']}" for value in SECRET_VALUES)
        if ending.miss.grade is Grade.LIKELY:
            assert {"link/wanted", "link/found"} <= state["picture"].keys
    if ending.mends and ending.mends[0].commands:
        volumes = [one["metadata"]["name"] for one in c.list("PersistentVolume")]
        tried = view.use("mend").inner
        assert "link/sign" not in tried.state()["picture"].keys
        assert tried.state()["head"]["is_over"], "the fork opens at its story's ending"
        fork = tried.cluster
        assert slips.find_failure(c.fork(), slip.app), "the user's own cluster stays as it is"
        fork.run(30)
        assert not slips.find_failure(fork, slip.app), ending.mends[0].text
        assert [one["metadata"]["name"] for one in fork.list("PersistentVolume")] == volumes
