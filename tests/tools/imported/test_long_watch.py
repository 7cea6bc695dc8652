"""Following a cluster for a long time uses bounded memory, because old changes are discarded."""

from __future__ import annotations

import threading
from collections import deque
from datetime import timedelta
from types import SimpleNamespace
from typing import Any

import pytest

from kubelab import Cluster
from kubelab.cluster.cluster import build_imported_cluster
from kubelab.sim.kernel import World, to_datetime
from kubelab.tools.imported import files, follower, state
from kubelab.tools.imported.reader import ServedResource
from kubelab.tools.imported.watcher import WatchEvent
from tests.tools.imported import example

PODS = ServedResource("", "v1", "pods", "Pod")


class Watches:
    """Holds received watch events, without a server."""

    def __init__(self, now: Any) -> None:
        self.server, self.version, self.unread = SimpleNamespace(now=now), "", ()
        self.inbox: deque[WatchEvent] = deque()
        self.ending = threading.Event()

    def take_batch(self) -> deque[WatchEvent]:
        """Remove and return the received events."""
        found, self.inbox = self.inbox, deque()
        return found


@pytest.mark.sweep
def test_oldest_changes_are_discarded(monkeypatch):
    monkeypatch.setattr(follower, "MIN_RETAINED_CHANGES", 100)
    read = state.from_dump(files.load(example.dump()))
    world = World(0, read.now)
    build_imported_cluster(world, read, None, watched=True)
    watches = Watches(to_datetime(read.now))
    c = Cluster.__new__(Cluster)
    c._adopt(follower.ClusterFollower(world, watches))
    c.settle()
    pod = next(item for item in example.dump()["items"] if item["kind"] == "Pod")
    name, space = pod["metadata"]["name"], pod["metadata"]["namespace"]
    revisions = []
    for number in range(700):
        watches.server.now += timedelta(seconds=1)
        labels = {"number": str(number)}
        item = {**pod, "metadata": {**pod["metadata"], "labels": labels}}
        watches.inbox.append(WatchEvent("MODIFIED", PODS, item, str(10**6 + number), "jane"))
        c.settle()
        revisions.append(c.moment().revision)
    for number in (699, 600):
        moment = c.at(revision=revisions[number])
        assert moment.get("Pod", name, space)["metadata"]["labels"] == {"number": str(number)}
    with pytest.raises(ValueError, match="older changes are not kept"):
        c.at(revision=revisions[10])
    begins = c.history.begins
    with pytest.raises(ValueError, match=f"history before event {begins} has been discarded"):
        c.at(event=10)
    assert c.at(event=begins + 1).get("Pod", name, space)
    said = [c.tell(event) for event in c.trace if event.verb == "forget" and event.id]
    assert "was discarded to save memory." in said[-1]
    assert len(c.history.inputs) < 600
