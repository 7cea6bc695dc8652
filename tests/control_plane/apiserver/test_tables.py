"""The Table columns and cells of every kind match those recorded from Kubernetes 1.36.2."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from kubelab.api import kinds
from kubelab.api.errors import ApiError
from kubelab.api.objects import freeze
from kubelab.control_plane.apiserver.handlers import response_forms
from kubelab.control_plane.apiserver.tables import tables
from kubelab.sim.kernel import EPOCH_NS, SECOND, format_timestamp
from tests.control_plane.apiserver.replay import Server, load, replay
from tests.support.changes_in_1_37 import list_other_differences

UNEQUAL = (
    "ResourceQuota rq",  # Usage has not been counted yet.
    "ComponentStatus",  # The recorded components did not respond.
    "watch as table",  # The recorded server lagged behind its storage at that moment.
)


def quiet(entries: list[Any], server: Server) -> Iterator[Any]:
    """Replay the entries as they were recorded: controllers stop once the namespaces exist."""
    for entry in entries:
        if "/pods" in entry["request"]["path"]:
            server.history.world.stop_component("controller-manager")
        yield entry


def test_tables_match_recordings() -> None:
    """The exceptions are listed in UNEQUAL, which may only shrink."""
    server, different = Server(), []
    for entry, theirs, ours in replay(quiet(load("tables.json"), server), server):
        if list_other_differences(entry, theirs, ours):
            different.append(entry)
    fresh = [entry for entry in different if entry not in UNEQUAL]
    mended = [entry for entry in UNEQUAL if entry not in different]
    assert not fresh, f"answered otherwise than a real server: {fresh}"
    assert not mended, f"equal now, so take them off the list: {mended}"


def pod(status: Any, **metadata: Any) -> Any:
    """Return a pod with a container `c` and a sidecar `side`."""
    return freeze(
        {
            "metadata": {"name": "p", "creationTimestamp": format_timestamp(EPOCH_NS), **metadata},
            "spec": {
                "containers": [{"name": "c"}],
                "initContainers": [{"name": "side", "restartPolicy": "Always"}],
            },
            "status": status,
        }
    )


def row(obj: Any) -> list[Any]:
    """Return the Table cells of a pod ten minutes after its creation."""
    kind = kinds.get_by_qualified_name("v1/Pod")
    cells: list[Any] = tables.convert_to_table(kind, obj, EPOCH_NS + 600 * SECOND)["rows"][0][
        "cells"
    ]
    return cells


def test_sidecar_counts_as_a_container() -> None:
    """A restartable init container that has started is counted, and so are its restarts."""
    side = {
        "name": "side",
        "restartCount": 2,
        "ready": True,
        "started": True,
        "state": {"running": {}},
    }
    main = {"name": "c", "restartCount": 1, "ready": True, "state": {"running": {}}}
    status = {"phase": "Running", "initContainerStatuses": [side], "containerStatuses": [main]}
    assert row(pod(status))[1:5] == ["2/2", "Running", "3", "10m"]


def test_restarts_column_shows_the_time_of_the_last_restart() -> None:
    ended = {"terminated": {"exitCode": 1, "finishedAt": format_timestamp(EPOCH_NS + 300 * SECOND)}}
    main = {
        "name": "c",
        "restartCount": 4,
        "ready": False,
        "lastState": ended,
        "state": {"waiting": {"reason": "CrashLoopBackOff"}},
    }
    status = {"phase": "Running", "containerStatuses": [main]}
    assert row(pod(status))[1:4] == ["0/2", "CrashLoopBackOff", "4 (5m ago)"]


def test_completed_beside_running_is_running_or_not_ready() -> None:
    """A completed container does not hide one that is still running."""
    states = [
        {
            "name": "d",
            "restartCount": 0,
            "ready": False,
            "state": {"terminated": {"exitCode": 0, "reason": "Completed"}},
        },
        {"name": "c", "restartCount": 0, "ready": True, "state": {"running": {}}},
    ]
    status = {"phase": "Running", "containerStatuses": states}
    assert row(pod(status))[2] == "NotReady"
    ready = {**status, "conditions": [{"type": "Ready", "status": "True"}]}
    assert row(pod(ready))[2] == "Running"


def test_pod_that_is_being_deleted_is_terminating_unless_its_node_is_lost() -> None:
    """The status is `Unknown` if the node is lost. A finished pod keeps its own status."""
    gone = {"deletionTimestamp": format_timestamp(EPOCH_NS)}
    assert row(pod({"phase": "Running"}, **gone))[2] == "Terminating"
    assert row(pod({"phase": "Running", "reason": "NodeLost"}, **gone))[2] == "Unknown"
    assert row(pod({"phase": "Succeeded"}, **gone))[2] == "Succeeded"


def test_every_stored_kind_has_a_table() -> None:
    for kind in kinds.ALL:
        if "list" not in kind.verbs:
            continue
        empty = freeze({"kind": kind.list_kind, "metadata": {}, "items": []})
        columns = tables.convert_to_table(kind, empty, EPOCH_NS)["columnDefinitions"]
        # Upstream's printers.go does not mark the name of a StorageVersionMigration.
        has_name = any(column["format"] == "name" for column in columns)
        assert has_name == (kind.kind != "StorageVersionMigration"), kind


def test_custom_resource_shows_its_printer_columns() -> None:
    """Dates are shown as ages, lists as JSON, and missing values as null."""
    kind = kinds.Kind(
        "x.example", "v1", "Thing", "things", "thing", True, (), (), kinds.ALL_VERBS, (), "/x/", ()
    )
    obj = freeze(
        {
            "metadata": {"name": "a", "creationTimestamp": format_timestamp(EPOCH_NS)},
            "spec": {"size": 4},
        }
    )
    printer = [
        {"name": "Size", "type": "integer", "jsonPath": ".spec.size"},
        {"name": "Made", "type": "date", "jsonPath": ".metadata.creationTimestamp"},
        {"name": "Nope", "type": "string", "jsonPath": ".spec.nope", "priority": 1},
    ]
    made = tables.convert_to_table(kind, obj, EPOCH_NS + 5 * SECOND, "None", printer)
    assert made["rows"][0]["cells"] == ["a", 4, "5s", None]
    assert [column["priority"] for column in made["columnDefinitions"]] == [0, 0, 0, 1]
    plain = tables.convert_to_table(kind, obj, EPOCH_NS + 5 * SECOND, "None")
    assert plain["rows"][0]["cells"] == ["a", "5s"]


def test_invalid_include_object_is_rejected() -> None:
    with pytest.raises(ApiError, match="must be 'Metadata', 'Object', 'None', or empty"):
        response_forms.check_include("Foo")


def test_the_default_ingress_class_is_marked() -> None:
    notes = {"ingressclass.kubernetes.io/is-default-class": "true"}
    made = {"name": "nginx", "annotations": notes, "creationTimestamp": format_timestamp(EPOCH_NS)}
    obj = freeze({"metadata": made, "spec": {"controller": "k8s.io/ingress-nginx"}})
    kind = kinds.get_by_qualified_name("networking.k8s.io/v1/IngressClass")
    assert tables.convert_to_table(kind, obj, EPOCH_NS)["rows"][0]["cells"][0] == "nginx (default)"


def test_only_the_newest_marked_storage_class_is_shown_as_the_default() -> None:
    notes = {"storageclass.kubernetes.io/is-default-class": "true"}
    created = {"a": EPOCH_NS, "b": EPOCH_NS + SECOND, "c": EPOCH_NS + SECOND}
    items = [
        {
            "metadata": {
                "name": name,
                "annotations": notes,
                "creationTimestamp": format_timestamp(ns),
            }
        }
        for name, ns in created.items()
    ]
    kind = kinds.get_by_qualified_name("storage.k8s.io/v1/StorageClass")
    table = tables.convert_to_table(kind, freeze({"metadata": {}, "items": items}), EPOCH_NS)
    assert [row["cells"][0] for row in table["rows"]] == ["a", "b (default)", "c"]


def test_a_definition_shows_its_scope_and_served_versions() -> None:
    versions = [
        {"name": "v2", "served": True},
        {"name": "v1", "served": True, "storage": True},
        {"name": "v0", "served": False},
    ]
    names, created = {"kind": "Cat", "shortNames": ["c", "ct"]}, format_timestamp(EPOCH_NS)
    obj = {
        "metadata": {"name": "cats.example.com", "creationTimestamp": created},
        "spec": {"group": "example.com", "scope": "Cluster", "names": names, "versions": versions},
        "status": {"conditions": [{"type": "Established", "status": "True"}]},
    }
    kind = kinds.get_by_qualified_name("apiextensions.k8s.io/v1/CustomResourceDefinition")
    table = tables.convert_to_table(kind, freeze(obj), EPOCH_NS)
    cells = zip(table["columnDefinitions"], table["rows"][0]["cells"], strict=True)
    assert [(column["name"], column["priority"], cell) for column, cell in cells] == [
        ("Name", 0, "cats.example.com"),
        ("Scope", 0, "Cluster"),
        ("Versions", 0, "v1(storage),v2"),
        ("Created At", 0, created),
        ("Group", 1, "example.com"),
        ("Kind", 1, "Cat"),
        ("ShortNames", 1, "c,ct"),
        ("Established", 1, True),
    ]
