"""A membership event has the keys of both 0.3.0 and 0.4.0, and no reader takes it for a write."""

import pytest

from kubelab import Cluster, views
from kubelab.control_plane.etcd.server import maintenance

VIEWS = (views.etcd, views.raft, views.architecture, views.timeline, views.cluster)


def add_member(members):
    c = Cluster(nodes=1, etcd=members)
    c.settle()
    start = len(c.trace)
    c.terminal("etcdctl member add etcd-4 --learner --peer-urls=https://etcd-4:2380")
    c.run(1)
    return c, [event for event in c.trace[start:] if "membership" in event.detail]


def describe(c, events):
    frames = [view(c).frame for view in VIEWS]
    frames += [view(c).jump(events[0].id).frame for view in VIEWS]
    return frames, views.story(c), [c.tell(event.id) for event in events]


@pytest.mark.parametrize("members", [1, pytest.param(3, marks=pytest.mark.slow)])
def test_the_old_key_is_there_and_changes_no_picture_or_sentence(members, monkeypatch):
    c, events = add_member(members)
    keys = {(event.detail["change"], event.detail["membership"]) for event in events}
    assert keys == {("add_learner", "add_learner")}
    shown = describe(c, events)
    # A member leaves the key alone in an event that it takes for a write.
    monkeypatch.setattr(maintenance, "changes_keys", lambda _: True)
    c, events = add_member(members)
    assert not any("change" in event.detail for event in events)
    assert describe(c, events) == shown
