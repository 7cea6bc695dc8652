"""The DNS view's controls change the cluster and repeat the lookup, and its long names wrap."""

from functools import cache

import pytest

from kubelab import Cluster, views
from kubelab.views.core.controls.journal import get_journal
from tests.views.test_scheduler import drawn_text


@cache
def build_scene():
    return views.dns(Cluster()).use("scene-headless").use("scene-namespaces").cluster


@pytest.fixture
def view():
    return views.dns(build_scene().fork())


def summarize(view):
    frame = view.frame
    return frame["result"], len(frame["questions"]), len(frame["answers"])


@pytest.mark.parametrize(
    ("edits", "expected"),
    [
        ([("name", "api.")], ("NXDOMAIN", 1, 0)),
        ([("name", "10.96.0.10")], ("NOERROR", 1, 1)),
        ([("name", "kv-headless"), ("type", "SRV")], ("NOERROR", 1, 3)),
        ([("name", "kv-headless"), ("unready", "")], ("NOERROR", 1, 2)),
        ([("name", "kv-headless"), ("unready", ""), ("ready", "")], ("NOERROR", 1, 3)),
        ([("name", "kv-headless"), ("unready", ""), ("publish", "")], ("NOERROR", 1, 3)),
        ([("replicas", {"replicas": "0"})], ("NOERROR", 1, 1)),
        ([("delete-service", ""), ("scene-namespaces", "")], ("NOERROR", 1, 1)),
        ([("delete-service", "")], ("NXDOMAIN", 4, 0)),
        ([("external-name", {"name": "pay", "target": "example.com"})], ("NOERROR", 1, 2)),
        ([("new-client", {"namespace": "test"})], ("NXDOMAIN", 4, 0)),
        ([("pod", "shop/client"), ("new-service", {"name": "api"})], ("NOERROR", 1, 1)),
        ([("deny-egress", ""), ("allow-dns", "")], ("NOERROR", 1, 1)),
    ],
)
def test_a_control_repeats_the_lookup(view, edits, expected):
    for edit in edits:
        before = len(view.cluster.trace)
        assert view.use(*edit).cursor.focus > before
    assert summarize(view) == expected


@pytest.mark.parametrize("client", ["client", "api-"])
@pytest.mark.parametrize(
    ("edits", "expected"),
    [
        ([("ndots", "0")], ("NOERROR", 2, 1)),
        ([("ndots", "1"), ("name", "example.com")], ("NOERROR", 1, 1)),
        ([("dns-policy", {"policy": "Default", "server": ""})], ("NXDOMAIN", 1, 0)),
        ([("search", {"domains": "example.com"}), ("name", "www")], ("NOERROR", 4, 1)),
        ([("headless", "")], ("NOERROR", 1, 2)),
    ],
)
def test_applying_a_draft_does_what_its_preview_showed(view, client, edits, expected):
    names = [pod["metadata"]["name"] for pod in view.cluster.moment().list("Pod", "default")]
    view.use("pod", next(name for name in names if name.startswith(client)))
    events = len(view.cluster.trace)
    for edit in edits:
        view.use(*edit)
    assert summarize(view.inner) == expected and len(view.cluster.trace) == events
    assert summarize(view.use("apply")) == expected


def test_the_controls_of_a_selected_service_repeat_the_lookup(view):
    view.use("look-up").select("Service", "default/api").use("selected-delete")
    assert summarize(view) == ("NXDOMAIN", 4, 0)


def test_bad_input_is_refused_and_changes_nothing(view):
    events = len(view.cluster.trace)
    for edit, message in (
        (("name", "two words"), "one name"),
        (("ndots", "99"), "0 to 15"),
        (("dns-policy", {"policy": "None", "server": ""}), "nameserver"),
        (("new-service", {"name": "api"}), "already exists"),
    ):
        with pytest.raises(ValueError, match=message):
            view.use(*edit)
    assert len(view.cluster.trace) == events


@pytest.mark.parametrize("width", [340, 800])
def test_long_names_are_shown_in_full(view, width):
    view.width, name = width, "_http._tcp.kv-headless"
    view.use("name", name).use("type", "SRV")
    text = drawn_text(view).replace(" ", "")
    for host in (name, *(f"kv-{n}.kv-headless" for n in range(3))):
        assert f"{host}.default.svc.cluster.local." in text
    assert "x" * 63 in drawn_text(view.use("name", "x" * 63), "query/1").replace(" ", "")


def test_a_cluster_ip_answers_without_coredns(view):
    journal = get_journal(view.use("coredns", "0").cluster)
    assert "--replicas=0" in journal.last_command
    view.use("request-ip")
    assert "200 OK" in journal.last_output
