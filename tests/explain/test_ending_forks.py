"""An ending's experiments leave the cluster alone, and run no plugin that the user wrote."""

import pytest

from kubelab import views
from kubelab.explain.story import get_story
from kubelab.sim.guard import Guard
from tests.explain.nonsense import read_again
from tests.views.stories import manifest, prepare, service


class Indifferent:
    def filter(self, cycle, node):
        return None


@pytest.mark.parametrize("has_plugin", [False, True])
def test_an_ending_has_no_side_effects(has_plugin, monkeypatch):
    c = prepare(manifest("web", 1), service("web"), nodes=1)
    if has_plugin:
        c.scheduler.add_plugin(Indifferent)
    c.faults.stop("scheduler")
    c.run(5)
    c.kubectl("scale deployment web --replicas=2")
    views.architecture(c, by="chapter").end()
    story = get_story(c, len(c.trace))
    untouched, calls = c.fork(), []
    with monkeypatch.context() as patch:
        patch.setattr(Guard, "call", lambda *args, **_: calls.append(args))
        ending = read_again(c, story).list_chapters(c)[-1].ending
    assert not calls
    assert ending.clients.connections
    assert ending.has_remedy is not has_plugin
    for one in (c, untouched):
        one.faults.start("scheduler")
        one.run(20)
    assert list(c.trace) == list(untouched.trace)
