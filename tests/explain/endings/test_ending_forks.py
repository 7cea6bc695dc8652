"""An ending's experiments leave the cluster alone, and run no code that the user wrote."""

import pytest

from kubelab import views
from kubelab.explain.story import get_story
from tests.explain.nonsense import read_again
from tests.views.stories import manifest, prepare, service

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("code", [None, "plugin", "rate"])
def test_an_ending_has_no_side_effects(code):
    c = prepare(manifest("web", 1), service("web"), nodes=1)
    calls = []

    class Indifferent:
        def filter(self, cycle, node):
            calls.append(node.name)

    if code == "rate":
        c.load.start("http://web", rps=lambda seconds: calls.append(seconds) or 1)
    elif code == "plugin":
        c.scheduler.add_plugin(Indifferent)
    c.run(5)
    gates = '{"spec": {"schedulingGates": [{"name": "approval"}]}}'
    c.kubectl(f"run gated --image=nginx --overrides='{gates}'")
    views.architecture(c, by="chapter").end()
    story = get_story(c, len(c.trace))
    untouched = c.fork()
    calls.clear()
    ending = read_again(c, story).list_chapters(c)[-1].ending
    assert not calls
    assert ending.has_looked_ahead is (code is None)
    assert ending.clients.connections
    assert ending.has_remedy is (code is None)
    for one in (c, untouched):
        one.kubectl("scale deployment web --replicas=2")
        one.run(20)
    assert list(c.trace) == list(untouched.trace)
