"""The natural way to name a pod, a moment, a range of keys or a node works, or says what does."""

import dataclasses
import inspect
import pickle

import pytest

from kubelab import ApiError, Cluster, views
from kubelab.etcd import Etcd, EtcdCluster
from kubelab.sim.tree import Obj
from tests.project.public_api.contract import find_violations

TAKES_POD = {
    "explain": lambda c, pod: c.scheduler.explain(pod),
    "decisions": lambda c, pod: c.scheduler.decisions(pod)[0],
    "what_if": lambda c, pod: c.scheduler.what_if(pod),
    "remedies": lambda c, pod: c.scheduler.remedies(pod),
    "curl": lambda c, pod: c.curl(pod, "http://web"),
    "connect": lambda c, pod: c.connect(pod, "web", 80),
    "resolve": lambda c, pod: c.dns.resolve("web", pod=pod),
    "kill_container": lambda c, pod: c.faults.kill_container(pod, "nginx") or c.trace[-1],
    "load": lambda c, pod: c.load.start("http://web/", source=pod) or c.step(30),
    "change": lambda c, pod: views.kubelet(c).change(pod=pod).options["pod"],
} | {
    f"views.{view.__name__}": lambda c, pod, view=view: view(c, pod=pod).options["pod"]
    for view in (views.scheduler, views.kubelet, views.dns, views.traffic)
}


@pytest.mark.parametrize("name", TAKES_POD)
def test_every_way_to_name_a_pod_gives_the_same_result(name, c):
    pod, owner = c.list("pods", selector="app=web")[0], c.get("deploy/web")
    expected = TAKES_POD[name](c.fork(), pod["metadata"]["name"])
    for given in (pod, owner, "deploy/web", "svc/default/web"):
        assert TAKES_POD[name](c.fork(), given) == expected


def test_an_object_stands_for_its_name(c):
    for name in ("pod/client", "node/node-1", "deploy/kube-system/coredns"):
        obj = c.get(name)
        assert c.get(obj) == obj and c.why(obj) == c.why(name)
        assert c.diagnose(obj).about == c.diagnose(name).about


def test_a_workload_is_explained_by_its_pending_pod(c):
    c.kubectl("set resources deploy web --requests=cpu=5")
    c.settle()
    assert c.scheduler.explain("deploy/web").node is None
    assert c.curl("deploy/web", "http://web").status == 200
    remedies = c.scheduler.remedies("deploy/web")
    assert remedies and not list(find_violations("remedies", remedies))
    for name in ("explain", "curl"):
        with pytest.raises((LookupError, ApiError), match="write 'deployment/web'"):
            TAKES_POD[name](c, "web")


def test_a_revision_is_the_event_that_stored_it(c, etcd):
    for number in range(5):
        etcd.put("key", str(number))
    for cluster in (c, etcd):
        for revision in range(2, cluster.revision + 1):
            event = cluster.why(revision=revision)[-1]
            assert (
                cluster.at(event=event.id - 1).revision
                < cluster.at(event=event).revision
                == revision
            )
            assert cluster.tell(revision=revision) == cluster.tell(event)
        before = cluster.revision - 2
        assert cluster.fork(revision=before).revision == before
        view = views.etcd(cluster).between(start_revision=2, end_revision=before)
        assert [cluster.at(event=at).revision for at in (view.desk.since, view.cursor.event)] == [
            2,
            before,
        ]
        with pytest.raises(ValueError, match="there is no revision"):
            cluster.rewind(revision=cluster.revision + 1)
        with pytest.raises(TypeError, match="got both"):
            cluster.rewind(5, revision=before)


def test_a_reopened_cluster_returns_to_its_first_revision(c, tmp_path):
    opened = Cluster.open(c.save(tmp_path / "saved.kubelab").path)
    before = opened.revision
    opened.delete("deploy/web")
    opened.rewind(revision=before)
    assert opened.settle() and opened.get("deploy/web")


def test_a_bare_revision_stays_an_event_and_gets_a_warning(c, capsys):
    revision, view = c.revision, views.etcd(c.fork())
    assert type(revision) is int
    for method in (c.why, c.tell, c.fork, view.jump, view.compare):
        method(c.trace[revision - 1])
        method(len(c.trace) - 1)
        assert capsys.readouterr().err == ""
        method(revision)
        assert capsys.readouterr().err.count(f"{method.__name__}(revision={revision})") == 1
    c.fork().fork(event=revision)
    assert capsys.readouterr().err == ""
    view.between(120, revision)
    assert f"(start_revision=120, end_revision={revision})" in capsys.readouterr().err
    c.rewind(revision)
    assert len(c.trace) == revision and "rewind(revision=" in capsys.readouterr().err


def test_the_advice_of_a_rewind_works_until_the_next_change(c, capsys):
    before, event = c.revision, c.why(revision=c.revision)[-1]
    c.delete("deploy/web")
    for warnings in 1, 0:
        c.rewind(before)
        assert c.revision < before
        assert capsys.readouterr().err.count("rewind(revision=") == warnings
    c.kubectl("get pods")
    c.settle()
    c.rewind(revision=before)
    assert c.trace[-1] == event and c.revision == before and c.get("deploy/web")

    c.rewind(before)
    c.kubectl("create namespace shop")
    with pytest.raises(ValueError, match="there is no revision"):
        c.rewind(revision=before)


def test_the_advice_of_a_rewind_works_in_a_standalone_etcd(etcd):
    for value in "ab":
        etcd.put("key", value)
    before = etcd.revision
    etcd.put("key", "c")
    etcd.rewind(before)
    etcd.run(3)
    assert not etcd.get("key").kvs
    etcd.rewind(revision=before)
    assert etcd.get("key").kvs[0].value == b"b"


def test_a_lookup_without_a_pod_uses_the_one_that_the_view_shows(c, capsys):
    assert c.dns.resolve("web").addresses and not capsys.readouterr().err
    c.kubectl("delete pod client --now")
    c.settle()
    pod = views.dns(c, "web").options["pod"]
    assert pod.startswith("default/web-")
    assert c.fork().dns.resolve("web") == c.dns.resolve("web", pod=pod)
    assert pod in capsys.readouterr().err
    for guess in ({"pod": "client"}, {"namespace": "kube-public"}):
        with pytest.raises(ApiError, match="run client --image"):
            c.dns.resolve("web", **guess)


def test_a_lookup_names_a_client_that_has_yet_to_start():
    c = Cluster(nodes=1)
    c.kubectl("run client --image=busybox -- sleep 86400")
    with pytest.raises(ValueError, match=r"^pod client has not been scheduled"):
        c.dns.resolve("web")


def test_get_reads_etcd_like_range(c):
    key = "/registry/pods/default/"
    assert c.etcd.get(f"{key}client").kvs == c.etcd.range(f"{key}client").kvs != ()
    assert c.etcd.get(key, prefix=True, limit=1).count == 3


def test_a_guess_at_a_list_names_the_method(c):
    for kind in ("pods", "nodes", "deployments", "svc"):
        assert not hasattr(c, kind)
        with pytest.raises(AttributeError, match=rf"c.list\('{kind}'\)"):
            getattr(c, kind)
        with pytest.raises(ValueError, match=rf"c.list\('{kind}'\)"):
            c.get(kind)
    with pytest.raises(AttributeError, match="no attribute 'setle'"):
        c.setle()
    with pytest.raises(AttributeError, match=r"c.list\('pods'\).to_pandas"):
        c.kubectl("get pods").to_pandas()
    with pytest.raises(ValueError, match="add_nodes"):
        Cluster(nodes=[{"name": "a", "cpu": 2}])


def test_a_selector_in_the_place_of_a_namespace_gets_a_warning(c, capsys):
    assert not c.run_until(lambda c: c.list("pods", "app=web"), 3)
    assert capsys.readouterr().err.count("list('pods', selector='app=web')") == 1
    assert c.fork().list("pods", "app in (web)") == [] and "selector=" in capsys.readouterr().err


def test_settle_tells_only_the_user_about_an_unnoticed_failure(c, capsys):
    c.settle()
    node = c.scheduler.explain("deploy/web").node
    c.faults.stop_node(node)
    twin = c.fork()
    assert twin.settle() is True
    assert f"{node} sends no heartbeats" in capsys.readouterr().err
    c.sweep(lambda fork, _: fork.settle(), [1], 1)
    assert capsys.readouterr().err == ""
    assert c.settle() is True
    assert f"{node} sends no heartbeats" in capsys.readouterr().err
    assert (c.now, len(c.trace)) == (twin.now, len(twin.trace))

    assert twin.settle(10, wait_for_failures=True) is False
    assert (twin.now - c.now).total_seconds() == 10
    assert c.settle(wait_for_failures=True)
    c.fork().settle()
    assert capsys.readouterr().err == ""
    assert c.get("deploy/web")["status"]["readyReplicas"] == 2
    assert c.scheduler.explain("deploy/web").node != node


def test_a_saved_revision_gets_a_warning_beyond_the_boot(capsys):
    etcd = EtcdCluster(1)
    etcd.run(2)
    for _ in range(len(etcd.trace) + 10):
        etcd.put("key")
    etcd.fork(etcd.revision - 1)
    assert capsys.readouterr().err == ""
    etcd.fork(etcd.revision)
    assert "fork(revision=" in capsys.readouterr().err


def test_settle_waits_until_a_full_disk_is_noticed(c, capsys):
    c.faults.fill_disk("node-1")
    c.settle()
    assert "node-1 is short of" in capsys.readouterr().err
    assert c.settle(wait_for_failures=True)
    c.fork().settle()
    assert "disk-pressure" in str(c.get("node/node-1")["spec"]) and not capsys.readouterr().err


def test_a_graph_displays_its_size(c):
    pytest.importorskip("networkx")
    graph = pickle.loads(pickle.dumps(c.graph("causes", revision=c.revision)))
    assert f"{len(graph)} nodes" in graph._repr_mimebundle_()["text/plain"]


def test_settle_waits_for_a_new_leader(etcd, capsys):
    c = Cluster(nodes=1, dns=False, schedulers=2)
    c.settle()
    assert capsys.readouterr().err == ""
    old = c.scheduler.component().name
    c.faults.stop(old)
    c.settle()
    assert "no other replica of kube-scheduler" in capsys.readouterr().err
    assert c.settle(wait_for_failures=True) and c.scheduler.component().name != old

    etcd.faults.stop(etcd.leader)
    etcd.settle()
    assert "has not elected a new leader" in capsys.readouterr().err
    assert etcd.settle(wait_for_failures=True) and etcd.leader


def test_a_prefix_selects_the_keys_that_start_with_it(etcd):
    watch = etcd.watch("a/", prefix=True)
    for key in ("a", "a/1", "a/2", "a0"):
        etcd.put(key, "x")
    etcd.run(1)
    assert [row["key"] for row in watch.events.to_records()] == ["a/1", "a/2"]
    assert etcd.range("", prefix=True).count == 4
    assert etcd.delete_range("a/", prefix=True).deleted == 2
    with pytest.raises(ValueError, match="not both"):
        etcd.range("a", "b", prefix=True)


def test_a_call_that_does_not_fit_says_what_to_write(c, etcd):
    for cluster in (c, etcd):
        with pytest.raises(TypeError, match=r"write at\(revision=NUMBER\) or at\(event=ID\)"):
            cluster.at(cluster.revision)
    for method in (c.etcd.range, etcd.delete_range, etcd.watch, etcd.watch("a").watch):
        with pytest.raises(TypeError, match=rf"{method.__name__}\(PREFIX, prefix=True\)"):
            method(prefix="/x")
        with pytest.raises(TypeError, match=r"key must be bytes or a string, got int$"):
            method(1)
    for method in (c.curl, c.connect):
        with pytest.raises(TypeError, match=rf"write {method.__name__}\('deploy/web', "):
            method("web")


def test_large_results_keep_the_contract_and_their_types(c):
    response = c.etcd.range("/registry/", prefix=True)
    past = c.at(revision=c.revision)
    read = {"request_range": {"key": "/registry/pods/", "prefix": True}}
    results = [response, response.kvs, past.list("pods"), past.keys(), c.etcd.txn([], [read])]
    assert [problem for one in results for problem in find_violations("", one)] == []
    assert sum(row["restarts"] for row in past.list("pods").to_records()) == 0
    header, kvs, more, count = response
    assert pickle.loads(pickle.dumps(response)) == (header, tuple(kvs), more, count)
    assert str(response).startswith("RangeResponse(header=") and str(kvs) == str(tuple(kvs))


def test_lists_of_objects_can_be_rebuilt_like_plain_lists(c):
    report = dataclasses.make_dataclass("Report", ["objects"])
    applied = c.apply({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}})
    for objects in (c.list("pods")[:1], c.at(revision=c.revision).list("pods"), applied[:1]):
        assert dataclasses.asdict(report(objects)) == {"objects": list(objects)}


def test_a_slice_of_a_sweep_can_be_rebuilt_like_a_plain_list(c):
    report = dataclasses.make_dataclass("Report", ["runs"])
    runs = c.sweep(lambda fork, value: None, [1], 1)[:1]
    assert dataclasses.asdict(report(runs[1:])) == {"runs": []}
    rebuilt = type(runs)(runs)
    assert rebuilt == runs and str(rebuilt) == str(runs)
    with pytest.raises(ValueError, match="no starting time"):
        rebuilt.chart()


def test_the_contract_rejects_raw_results():
    pytest.importorskip("IPython")
    for value in (object(), "two\nlines", b"x" * 1000, [Obj(kind="Pod")]):
        assert list(find_violations("raw", value))


def test_editors_know_what_the_clients_return(c):
    for client in (Etcd, type(c.scheduler)):
        for name, method in inspect.getmembers(client, inspect.isfunction):
            assert name[0] == "_" or method.__annotations__["return"] != "Any"


def test_nodes_get_their_own_zones_and_labels():
    c = Cluster(nodes=0, dns=False)
    c.add_nodes(1, zone="a", labels={"disk": "ssd"})
    c.add_nodes(2, zone="b")
    with pytest.raises(ValueError, match="label node NAME"):
        c.add_nodes(labels={"node-role.kubernetes.io/worker": ""})
    c.settle()
    for selector, count in (("disk=ssd", 1), ("topology.kubernetes.io/zone=b", 2), ("", 3)):
        assert len(c.list("nodes", selector=selector)) == count
    for wrong in ({"zone": ["a", "b"]}, {"labels": "disk=ssd"}, {"labels": {"gpu": True}}):
        with pytest.raises(ValueError, match="must be"):
            c.add_nodes(**wrong)


def test_a_node_manifest_has_room_for_pods_by_default():
    status = {"capacity": {"cpu": "2", "memory": "4Gi"}}
    node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "small"}, "status": status}
    c = Cluster(nodes=[node], dns=False)
    c.settle()
    c.kubectl("run web --image=nginx")
    assert c.run_until("pod/web condition=Ready")


def test_a_role_never_keeps_a_node_out_silently(c, capsys):
    c.kubectl("label node node-1 node-role.kubernetes.io/worker=")
    c.add_nodes()
    assert c.run_until("node/node-4 condition=Ready", 10)
    Cluster(nodes=[c.get("node/node-1")], dns=False)
    assert "may not set the label node-role" in capsys.readouterr().err
