"""A cluster backed by a real etcd that stops, restarts, loses responses and has other clients."""

from __future__ import annotations

import threading
from collections.abc import Iterator
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import pytest

from kubelab import Cluster, views
from kubelab.control_plane.etcd import records
from kubelab.control_plane.etcd.remote.connection import Connection
from tests.control_plane.etcd.real import RealEtcd, stoppable_etcd
from tests.support.page import Page

pytestmark = [pytest.mark.slow, pytest.mark.native]
MAPS = "/api/v1/namespaces/default/configmaps"


@pytest.fixture(autouse=True)
def hurried(monkeypatch: pytest.MonkeyPatch) -> None:
    """Shorten the retry interval for an unreachable etcd."""
    monkeypatch.setattr(
        "kubelab.control_plane.etcd.remote.connection.MIN_PROBE_INTERVAL_SECONDS", 0.005
    )


@pytest.fixture
def etcd() -> Iterator[RealEtcd]:
    """Provide a new, running server."""
    with stoppable_etcd() as server:
        server.start()
        yield server


def config(name: str, value: str = "1") -> dict[str, Any]:
    head = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}}
    return {**head, "data": {"a": value}}


def quiet(store: str) -> Cluster:
    """Return a cluster with little background activity."""
    c = Cluster(nodes=0, dns=False, store=store)
    c.settle()
    return c


def names(c: Cluster) -> list[str]:
    """Return the names of the ConfigMaps in the default namespace."""
    found = c.list("ConfigMap", "default")
    return [o["metadata"]["name"] for o in found if o["metadata"]["name"] != "kube-root-ca.crt"]


def put(etcd: RealEtcd, *pairs: tuple[bytes, bytes]) -> int:
    """Write as another client, and return the latest revision."""
    other = Connection(etcd.address)
    answers = [other.call("put", records.PutRequest(key, value)) for key, value in pairs]
    other.close()
    revision: int = answers[-1].header.revision
    return revision


@pytest.mark.parametrize("crash", [False, True])
def test_calls_and_watches_survive_an_etcd_restart(etcd: RealEtcd, crash: bool) -> None:
    c = quiet(etcd.store)
    watch = c.request("GET", f"{MAPS}?watch=true").body
    c.apply(config("before"))
    etcd.stop(crash=crash)
    etcd.start()
    assert c.request("POST", MAPS, config("after")).status == 201
    c.run(2)
    told = [event["object"]["metadata"]["name"] for event in watch.events]
    assert told[-2:] == ["before", "after"]
    assert names(c) == ["after", "before"]


def test_the_stopped_member_reconnects_to_the_same_etcd(etcd: RealEtcd) -> None:
    c = quiet(etcd.store)
    c.apply(config("before"))
    c.faults.stop("etcd-1")
    c.run(2)
    c.faults.start("etcd-1")
    c.run(5)
    c.apply(config("after"))
    assert names(c) == names(quiet(etcd.store)) == ["after", "before"]


def test_the_views_show_a_service_and_a_pod_that_fits_nowhere(etcd: RealEtcd) -> None:
    c = Cluster(nodes=1, store=etcd.store)
    c.kubectl("run web --image=nginx --port=80 --expose")
    c.settle()
    assert "web" in Page(c.show()).head["sentence"]["text"]
    c.kubectl("cordon node-1")
    c.kubectl("run late --image=nginx")
    c.settle()
    for name in ("etcd", "api_server", "controllers", "kubelet", "dns", "traffic"):
        assert Page(getattr(views, name)(c)).head["sentence"]["text"]
    page = Page(views.scheduler(c))
    assert "late" in page.head["sentence"]["text"]
    assert "a real etcd cannot be copied" in page.use("cpu", 500)


@pytest.mark.sweep
def test_writes_and_health_checks_fail_until_etcd_recovers(etcd: RealEtcd) -> None:
    c = Cluster(nodes=1, dns=False, store=etcd.store)
    c.settle()
    etcd.stop()
    c.run(40)
    assert c.request("GET", "/readyz").status == 500
    assert c.request("POST", MAPS, config("lost")).status in (500, 504)
    etcd.start()
    c.apply(
        {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": "web"},
            "spec": {"containers": [{"name": "c", "image": "nginx"}]},
        }
    )
    assert c.run_until("pod/web condition=Ready", 90)
    assert c.request("GET", "/readyz").status == 200
    assert names(c) == []


def test_cluster_can_be_created_before_etcd_starts() -> None:
    with stoppable_etcd() as etcd:
        c = Cluster(nodes=0, dns=False, store=etcd.store)
        c.run(5)
        with pytest.raises(TimeoutError, match=f"etcd at {etcd.address} is unavailable"):
            c.apply(config("early"))
        etcd.start()
        c.settle()
        c.apply(config("web"))
        assert "web" in names(c)


def test_external_compaction_closes_watches_and_reloads_the_mirror(etcd: RealEtcd) -> None:
    c = quiet(etcd.store)
    c.apply(config("web"))
    before = c.revision
    key = b"/registry/configmaps/default/web"
    value = c.etcd.range(key).kvs[0].value
    theirs = records.encode(value).replace(b'"a":"1"', b'"a":"theirs"')
    put(etcd, *((b"/foreign/%d" % (number % 7), b"x") for number in range(50)))
    last = put(etcd, (key, theirs))
    other = Connection(etcd.address)
    other.call("compact", records.CompactionRequest(last))
    other.close()
    c.run(3)
    assert c.get("ConfigMap", "web")["data"] == {"a": "theirs"}
    c.apply(config("web", "ours"))
    assert c.moment().get("ConfigMap", "web")["data"] == {"a": "ours"}
    assert c.at(revision=before).get("ConfigMap", "web")["data"] == {"a": "1"}


@pytest.mark.sweep
def test_a_store_larger_than_a_message_is_read_in_pages(etcd: RealEtcd) -> None:
    sizes = [300_000] * 30 + [1_400_000] * 3
    put(etcd, *((b"/big/%02d" % number, b"x" * size) for number, size in enumerate(sizes)))
    c = quiet(etcd.store)
    c.apply(config("web"))
    assert c.etcd.range(b"/big/", b"/big0", count_only=True).count == len(sizes)
    assert len(c.moment()._store.latest[b"/big/32"].value) == 1_400_000


class Forgetful(BaseHTTPRequestHandler):
    """A proxy for etcd that drops either a transaction or its response."""

    protocol_version = "HTTP/1.1"
    etcd = ""
    loses: list[str] = []

    def do_POST(self) -> None:
        """Forward a call."""
        body = self.rfile.read(int(self.headers["Content-Length"]))
        lost = self.loses.pop() if self.path == "/v3/kv/txn" and self.loses else ""
        self.close_connection = bool(lost) or self.path == "/v3/watch"
        if lost == "request":
            return
        real = HTTPConnection(self.etcd, timeout=20)
        try:
            real.request("POST", self.path, body)
            answer = real.getresponse()
            if self.path == "/v3/watch":
                self.send_response(answer.status)
                self.end_headers()
                while line := answer.readline():
                    self.wfile.write(line)
            else:
                data = answer.read()
                if not lost:
                    self.send_response(answer.status)
                    self.send_header("Content-Length", str(len(data)))
                    self.end_headers()
                    self.wfile.write(data)
        except OSError:
            self.close_connection = True
        finally:
            real.close()

    def log_message(self, format: str, *args: Any) -> None:
        """Suppress request logging."""


@pytest.mark.sweep
@pytest.mark.parametrize("lost", ["answer", "request"])
def test_write_is_stored_once_if_the_request_or_response_is_lost(etcd: RealEtcd, lost: str) -> None:
    proxy = type("Proxy", (Forgetful,), {"etcd": etcd.address, "loses": []})
    with ThreadingHTTPServer(("127.0.0.1", 0), proxy) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        c = quiet(f"etcd://127.0.0.1:{server.server_address[1]}")
        for method, path, body, status in (
            ("POST", MAPS, config("web"), 201),
            ("PUT", f"{MAPS}/web", config("web", "2"), 200),
            ("DELETE", f"{MAPS}/web", None, 200),
        ):
            proxy.loses.append(lost)
            assert c.request(method, path, body).status == status, method
            assert not proxy.loses
            kvs = c.etcd.range(b"/registry/configmaps/default/web").kvs
            assert [kv.version for kv in kvs] == {"POST": [1], "PUT": [2], "DELETE": []}[method]
        server.shutdown()


@pytest.mark.parametrize(
    "pair",
    [
        (b"/registry/namespaces/default", b"k8s\x00protobuf"),
        (b"/custom/secrets/a/b", b"k8s:enc:aescbc:v1:key"),
        (b"/registry/masterleases/10.0.0.1", b"{}"),
    ],
)
def test_the_etcd_of_a_real_api_server_is_never_written(etcd: RealEtcd, pair) -> None:
    revision = put(etcd, pair)
    with pytest.raises(ValueError, match="belongs to a real kube-apiserver"):
        Cluster(nodes=1, store=etcd.store)
    assert put(etcd, (b"probe", b"")) == revision + 1


def test_writing_stops_when_a_real_api_server_shows_up(etcd: RealEtcd) -> None:
    c = quiet(etcd.store)
    put(etcd, (b"/registry/masterleases/10.0.0.1", b"k8s\x00"))
    c.run(2)
    revision = put(etcd, (b"probe", b""))
    assert "belongs to a real kube-apiserver" in c.trouble
    assert c.request("POST", MAPS, config("late")).status >= 500
    assert put(etcd, (b"probe", b"")) == revision + 1


def test_an_etcd_with_authentication_is_refused(etcd: RealEtcd) -> None:
    for path, body in (
        ("user/add", '{"name": "root", "password": "test"}'),
        ("role/add", '{"name": "root"}'),
        ("user/grant", '{"user": "root", "role": "root"}'),
        ("enable", "{}"),
    ):
        connection = HTTPConnection(etcd.address)
        connection.request("POST", f"/v3/auth/{path}", body)
        assert connection.getresponse().status == 200
        connection.close()
    with pytest.raises(ValueError, match="requires authentication"):
        Cluster(nodes=0, store=etcd.store)
