"""Validation of writes to Events and Nodes."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab import Cluster
from tests.control_plane.apiserver.asking import (
    DEFAULT,
    MERGE,
    get_,
    names,
    patch,
    post,
    told,
    watch,
)

NEWER = "/apis/events.k8s.io/v1/namespaces/default/events"
WHOLE = {
    "eventTime": "2026-01-01T00:00:00.000000Z",
    "type": "Normal",
    "reason": "R",
    "action": "A",
    "reportingController": "example.com/c",
    "reportingInstance": "i",
    "regarding": {"kind": "Pod", "name": "p", "namespace": "default"},
}


def test_event_is_served_by_both_groups_with_their_own_field_names(c: Cluster) -> None:
    post(c, NEWER, {"metadata": {"name": "e"}, "note": "n", **WHOLE})
    older = get_(c, f"{DEFAULT}/events/e")
    assert (older["message"], older["involvedObject"]["name"]) == ("n", "p")
    assert older["reportingComponent"] == "example.com/c"


@pytest.mark.parametrize(
    ("changes", "said"),
    [
        ({"eventTime": None}, "eventTime: Required value"),
        ({"action": None}, "action: Required value"),
        ({"reason": "r" * 129}, 'reason: Invalid value: "": can have at most 128 characters'),
        ({"type": "Odd"}, 'type: Invalid value: "": has invalid value: Odd'),
        ({"deprecatedCount": 2}, 'count: Invalid value: "": needs to be unset'),
        (
            {"series": {"count": 1, "lastObservedTime": "2026-01-01T00:00:00.000000Z"}},
            'series.count: Invalid value: "": should be at least 2',
        ),
    ],
)
def test_events_api_requires_more_fields_than_the_core_api(
    settled: Cluster, changes: Any, said: str
) -> None:
    body = {"metadata": {"name": "e"}, **WHOLE, **changes}
    answer = settled.fork().request("POST", NEWER, body)
    assert (answer.status, answer.message) == (422, f'Event "e" is invalid: {said}')


def test_events_of_cluster_scoped_objects_belong_in_default(c: Cluster) -> None:
    for namespace, place, status in (
        ("default", "default", 201),
        ("default", None, 201),
        ("default", "kube-system", 422),
        ("kube-system", None, 422),
    ):
        about = {"kind": "Pod", "name": "p", "namespace": place}
        body = {"metadata": {"generateName": "e-"}, "involvedObject": about}
        answer = c.request("POST", f"/api/v1/namespaces/{namespace}/events", body)
        assert answer.status == status, (namespace, place, answer.message)


def test_node_pod_cidr_and_provider_id_can_be_set_only_once(c: Cluster) -> None:
    post(c, "/api/v1/nodes", {"metadata": {"name": "n"}})
    path = "/api/v1/nodes/n"
    patch(c, path, {"spec": {"providerID": "a://1", "unschedulable": True}})
    answer = c.request("PATCH", path, {"spec": {"providerID": "a://2"}}, MERGE)
    assert answer.message.endswith(
        'spec.providerID: Forbidden: node updates may not change providerID except from "" to valid'
    )
    answer = c.request("PATCH", path, {"spec": {"externalID": "x"}}, MERGE)
    assert answer.message.endswith("spec.externalID: Forbidden: may not be updated")


def test_events_are_cached_only_while_they_are_watched(c: Cluster) -> None:
    path, event = f"{DEFAULT}/events", {"involvedObject": {"kind": "Pod", "namespace": "default"}}

    def cached() -> bool:
        return "/registry/events/" in c.world.components["apiserver-1"].caches

    seen = get_(c, path)["metadata"]["resourceVersion"]
    post(c, path, {"metadata": {"name": "a"}, **event})
    patch(c, f"{path}/a", {"count": 2})
    assert get_(c, f"{path}/a?resourceVersion=0")["count"] == 2
    assert "a" in names(get_(c, f"{path}?resourceVersion=0"))
    assert not cached()
    stream = watch(c, path, seen)
    post(c, path, {"metadata": {"name": "b"}, **event})
    c.run(1)
    assert cached()
    assert told(stream) == [("ADDED", "a"), ("MODIFIED", "a"), ("ADDED", "b")]
    stream.cancel()
    post(c, path, {"metadata": {"name": "c"}, **event})
    c.run(1)
    assert not cached()
    assert not [w for w in c.world.components["etcd-1"].watchers.watches if "events" in str(w)]


def test_event_watch_from_a_compacted_version_is_rejected(c: Cluster) -> None:
    c.run(700)
    late = watch(c, f"{DEFAULT}/events", "1")
    c.run(1)
    assert [kind for kind, _ in told(late)] == ["ERROR"]


def test_delete_collection_of_events_leaves_no_cache(c: Cluster) -> None:
    path = f"{DEFAULT}/events"
    post(c, path, {"metadata": {"name": "a"}, "involvedObject": {"namespace": "default"}})
    assert c.request("DELETE", path).status == 200
    c.run(1)
    assert names(get_(c, path)) == []
    assert "/registry/events/" not in c.world.components["apiserver-1"].caches
