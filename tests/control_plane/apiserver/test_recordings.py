"""Responses match those recorded from Kubernetes 1.36.2, apart from the listed differences."""

from __future__ import annotations

import json

import pytest

from kubelab.api.client.controller import Controller
from kubelab.control_plane.controllers.garbagecollector import GarbageCollector
from kubelab.control_plane.controllers.manager import CONTROLLERS
from kubelab.control_plane.controllers.namespace import NamespaceController
from kubelab.control_plane.controllers.serviceaccount.serviceaccounts_controller import (
    RootCAController,
    ServiceAccountController,
)
from tests.control_plane.apiserver.replay import DATA, Server, load, replay
from tests.support.changes_in_1_37 import list_other_differences

FILES = ("defaults", "errors", "patches", "lists_watches")
# The patches were recorded without any workload controllers running.
FEW = (NamespaceController, ServiceAccountController, RootCAController, GarbageCollector)
# The responses that differ because of a change in 1.37, and the source of each change.
CHANGED = {"defaults": {"CSINode gold-node": "CSINodeStatus in k8s.io/api/storage/v1/types.go"}}


def controllers_of(name: str) -> tuple[type[Controller], ...]:
    """Return the controllers to run while replaying a recording."""
    return FEW if name == "patches" else CONTROLLERS


@pytest.mark.parametrize("name", FILES)
def test_responses_match_recordings(name: str) -> None:
    """The exceptions are listed in `unequal.json`, which may only shrink."""
    known = json.loads((DATA / "unequal.json").read_text(encoding="utf-8"))[name]
    known = [*known, *CHANGED.get(name, ())]
    server = Server(controllers=controllers_of(name))
    different = [
        entry
        for entry, theirs, ours in replay(load(f"{name}.json"), server)
        if list_other_differences(entry, theirs, ours)
    ]
    fresh = [entry for entry in different if entry not in known]
    mended = [entry for entry in known if entry not in different]
    assert not fresh, f"answered otherwise than a real server: {fresh}"
    assert not mended, f"equal now, so take them off unequal.json: {mended}"


@pytest.mark.slow
@pytest.mark.parametrize("name", FILES)
def test_no_recorded_request_causes_an_internal_error(name: str) -> None:
    server = Server()
    for _ in replay(load(f"{name}.json"), server):
        pass
    broken = [event for event in server.history.world.trace if "panic" in event.detail]
    assert not broken
