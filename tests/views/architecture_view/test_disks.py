"""The map draws the disks of a story's app, and the ending says what became of their files."""

import json

import pytest

from kubelab import Cluster, views
from kubelab.explain import state_log
from kubelab.explain.apps.disks import Disk, FileRecords, Source
from kubelab.sim.running import scans
from tests.explain.laws.drawing import find_text_problems
from tests.stories.test_storage import claim
from tests.stories.test_storage_attached import disk, pod
from tests.support.tiers import mark_others
from tests.views.architecture_view.deciders import (
    ON_CLAIM,
    SCRATCH,
    app,
    play,
    prepare,
    static_claim,
)

LOCAL = (
    app("notes", data=SCRATCH)
    + app("db", claims=["data"])
    + "skip 10s\nkubectl exec deploy/notes -- touch /data/draft\n"
    + "kubectl exec db-0 -- touch /data/orders\n"
)
SHARED = static_claim(nfs={"server": "nas", "path": "/"})
SHARED += app("gallery", script="touch /photos/cat", photos=ON_CLAIM)
ON_NODE = app("wiki", pages={"hostPath": {"path": "/mnt/wiki"}}) + (
    "skip 10s\nkubectl exec deploy/wiki -- touch /pages/home\n"
    "kubectl cordon $(kubectl get pods -o jsonpath='{.items[0].spec.nodeName}')"
)
DATABASE = """kubectl run db --image=mongo --override-type=strategic --overrides='{"spec": {
"containers": [{"name": "db", "volumeMounts": [{"name": "data", "mountPath": "/data/db"}]}],
"volumes": [{"name": "data", "emptyDir": {}}]}}'
skip 1m"""
ORDERS = "claim data-db-0, orders"


def read_disks(picture):
    assert list(find_text_problems(picture)) == []
    return sorted(one.label for one in picture.pieces if one.key.startswith("disk/"))


def slow(*values):
    return pytest.param(*values, marks=pytest.mark.slow)


@pytest.mark.parametrize(
    ("setup", "command", "words", "disks"),
    mark_others(
        [
            (
                LOCAL,
                "delete pod -l app=notes",
                "notes lost the file draft",
                ["emptyDir data, empty, new", "emptyDir data, lost: draft, gone"],
            ),
            (
                LOCAL,
                "scale sts db --replicas=2",
                "db-1 started with an empty disk",
                [ORDERS, "claim data-db-1, empty, new"],
            ),
            (LOCAL, "delete sts db", "its disk are kept, with the file orders", [ORDERS]),
            slow(
                DATABASE,
                "exec db -- touch /data/db/mine",
                "now holds mine and a database",
                ["emptyDir data, mine and a database"],
            ),
            slow(LOCAL, "delete pod db-0", "db-0 found the file orders", [ORDERS]),
            slow(
                LOCAL,
                "exec deploy/notes -- kill 1",
                "still holds the file draft",
                ["emptyDir data, draft"],
            ),
            (LOCAL, "exec db-0 -- rm /data/orders", "is now empty", ["claim data-db-0, empty"]),
            slow(LOCAL, "exec db-0 -- touch /tmp/outside", "No pod changed", [ORDERS]),
            slow(
                LOCAL,
                "exec db-0 -- mv /data/orders /data/old",
                "now holds the file old",
                ["claim data-db-0, old"],
            ),
            slow(
                LOCAL,
                "exec db-0 -- touch /data/a /data/b /data/c",
                "the files a and 3 more",
                ["claim data-db-0, a and 3 more"],
            ),
            slow(
                LOCAL + "kubectl delete sts db",
                "delete pvc data-db-0",
                "is deleted, with the file orders",
                ["claim data-db-0, lost: orders, gone"],
            ),
            slow(
                SHARED, "scale deploy gallery --replicas=2", "share its disk", ["claim files, cat"]
            ),
            slow(SHARED, "delete deploy/gallery pvc/files", "policy Retain", ["volume nas, cat"]),
            slow(
                ON_NODE,
                "delete pod -l app=wiki",
                "but started empty on",
                ["hostPath /mnt/wiki, empty", "hostPath /mnt/wiki, home"],
            ),
            slow(LOCAL, "create deployment other --image=nginx", "other is running", []),
        ],
        "sweep",
        keep=9,
    ),
    ids=lambda value: value if isinstance(value, str) and "\n" not in value else "",
)
def test_the_ending_and_its_picture_show_what_became_of_the_files(setup, command, words, disks):
    _, chapters = play(prepare(setup), f"kubectl {command}")
    told, picture, _ = chapters[-1]
    assert words in told
    assert read_disks(picture) == disks


@pytest.mark.slow
def test_a_pod_is_not_joined_to_a_disk_that_is_attached_to_another_node():
    c = Cluster(2, dns=False)
    c.apply([disk(), claim("data", "1Gi", storageClassName=""), pod("one", "node-1", "sleep 9999")])
    c.settle()
    c.faults.stop_node("node-1")
    c.run(60)
    c.kubectl("delete pod one --force --grace-period=0")
    c.apply(pod("two", "node-2", "sleep 9999"))
    for seconds, pods in ((10, []), (400, ["pod/default/two"])):
        c.run(seconds)
        view = views.architecture(c)
        assert [one["pods"] for one in view.frame["disks"]] == [pods]
        assert any(one.key.startswith("mount/") for one in view.picture().pieces) == bool(pods)


def test_an_earlier_chapter_keeps_the_files_of_its_moment():
    view, chapters = play(
        prepare(SHARED),
        "kubectl patch deploy gallery --type=json -p "
        """'[{"op": "add", "path": "/spec/template/spec/containers/0/command/2", """
        """"value": "touch /photos/dog; sleep 999"}]'""",
    )
    picture = view.picture()
    assert read_disks(picture) == ["claim files, cat and dog"]
    node = picture.piece("node/node-1")
    assert picture.piece("disk//network/nfs:nas").y > node.y + node.h
    for _ in chapters[2:]:
        view.back()
    assert read_disks(view.picture()) == ["claim files, cat"]


@pytest.mark.slow
def test_all_claims_that_stay_are_named():
    _, chapters = play(
        prepare(LOCAL + "kubectl scale sts db --replicas=2"), "kubectl delete sts db"
    )
    assert "data-db-0 and data-db-1 and their disks are kept, with their files" in chapters[-1][0]


@pytest.mark.slow
def test_the_disks_of_an_imported_cluster_have_unknown_contents():
    dump = prepare(LOCAL).fork().kubectl("get nodes,sts,controllerrevisions,pods,pvc,pv,sc -o json")
    _, chapters = play(Cluster.from_dump(json.loads(dump)["items"]), "kubectl delete pod db-0")
    told, picture, _ = chapters[-1]
    assert "empty" not in told
    assert read_disks(picture) == ["claim data-db-0"]


def test_a_disk_without_a_record_is_not_called_empty():
    _, chapters = play(
        prepare(LOCAL), static_claim(nfs={"server": "nas", "path": "/"}).strip().replace("\n", "; ")
    )
    assert read_disks(chapters[-1][1]) == ["claim files, new"]


def test_a_write_before_a_very_long_wait_is_not_missed(monkeypatch):
    c, disk = prepare(SHARED).fork(), Disk(Source.CLAIM, "files", "", "/network/nfs:nas")
    start = len(c.trace)
    assert FileRecords(c, start).find_last(disk).names == ("cat",)
    c.terminal("kubectl exec deploy/gallery -- touch /photos/dog\nskip 20s")
    for module in (scans, state_log):
        monkeypatch.setattr(module, "MAX_SCANNED_EVENTS", 5)
    assert FileRecords(c, len(c.trace)).find_last(disk).names == ("cat", "dog")
    assert FileRecords(c, start).find_last(disk).names == ("cat",)


@pytest.mark.slow
def test_the_small_map_beside_a_tasks_files_has_the_disks_too():
    c = Cluster(nodes=2)
    c.terminal(LOCAL)
    view = views.architecture(c)
    assert ORDERS in read_disks(view.kind.draw_small(view.frame, 420))
