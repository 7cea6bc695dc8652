"""An NFS export is one folder, whichever PersistentVolume names it."""

import pytest

from kubelab import Cluster
from kubelab.node.kubelet.volume import claims
from tests.support.boots import fork_settled

pytestmark = pytest.mark.slow


def build(kind, name, spec, namespace=None):
    metadata = {"name": name} | ({"namespace": namespace} if namespace else {})
    return {"apiVersion": "v1", "kind": kind, "metadata": metadata, "spec": spec}


def add_user(c, name, path, server="nas", node="node-1", **mount):
    """Create a volume, and a namespace of the same name whose pod `app` mounts it on /d."""
    common = {"accessModes": ["ReadWriteMany"], "storageClassName": ""}
    size, source = {"storage": "1Gi"}, {"server": server, "path": path}
    c.apply(build("PersistentVolume", name, {**common, "capacity": size, "nfs": source}))
    c.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})
    c.settle()
    claim = {**common, "volumeName": name, "resources": {"requests": size}}
    c.apply(build("PersistentVolumeClaim", "data", claim, name))
    mounts = [{"name": "d", "mountPath": "/d", **mount}]
    spec = {
        "nodeName": node,
        "containers": [{"name": "app", "image": "nginx", "volumeMounts": mounts}],
        "volumes": [{"name": "d", "persistentVolumeClaim": {"claimName": "data"}}],
    }
    c.apply(build("Pod", "app", spec, name))
    c.settle()


def run(c, name, script):
    return c.kubectl(["exec", "app", "-n", name, "--", "sh", "-c", script]).split()


def reopen(c, tmp_path):
    c.save(tmp_path / "c.kubelab")
    return Cluster.open(tmp_path / "c.kubelab")


def test_the_server_and_the_path_name_the_files(tmp_path):
    c = fork_settled(nodes=2)
    add_user(c, "inner", "/srv/a")
    run(c, "inner", "touch /d/first")
    add_user(c, "outer", "/srv")
    add_user(c, "same", "/srv//a/", "NAS", "node-2")
    add_user(c, "sibling", "/srv/ab")
    add_user(c, "other", "/srv/a", "nas2")
    for cluster in (c.fork(), reopen(c, tmp_path)):
        run(cluster, "same", "touch /d/second")
        run(cluster, "outer", "touch /d/a/third")
        for name, folder in (("inner", "/d"), ("same", "/d"), ("outer", "/d/a")):
            assert run(cluster, name, f"ls {folder}") == ["first", "second", "third"]
        assert run(cluster, "sibling", "ls /d") == run(cluster, "other", "ls /d") == []


def test_files_that_were_saved_by_the_volume_s_name_are_merged(tmp_path, monkeypatch, capsys):
    with monkeypatch.context() as patch:
        # This is where 0.14 kept them. tests/compat/test_volumes.py opens a real old file.
        patch.setattr(claims, "get_volume_path", claims.get_named_path)
        c = fork_settled(nodes=2)
        add_user(c, "a", "/srv")
        add_user(c, "b", "/srv", node="node-2")
        add_user(c, "part", "/srv", subPath="sub")
        add_user(c, "retained", "/old")
        for name in ("a", "b", "part", "retained"):
            run(c, name, f"echo {name} > /d/who; echo 1 > /d/same; mkdir /d/{name}")
        c.kubectl("delete namespace retained")
        c.kubectl("delete pv retained")
        c.settle()
    c = reopen(reopen(c, tmp_path), tmp_path)
    notices = capsys.readouterr().err
    assert notices.count("are now merged: a, b, part.") == 1
    assert "renamed to nas:/srv/who.b." in notices
    c.settle()
    assert run(c, "a", "ls /d") == run(c, "b", "ls /d") == ["a", "b", "same", "sub", "who", "who.b"]
    assert run(c, "b", "cat /d/who /d/who.b /d/sub/who") == ["a", "b", "part"]
    assert run(c, "part", "ls /d") == ["part", "same", "who"]
    add_user(c, "retained", "/old")
    assert run(c, "retained", "cat /d/who") == ["retained"]


def test_a_merge_loses_no_file_whose_name_is_taken(tmp_path, monkeypatch):
    scripts = {
        "a": "echo 1 > who; echo 2 > who.b; echo 3 > y; mkdir z; echo 4 > z/f; echo 5 > x",
        "b": "echo 6 > who; mkdir y; echo 7 > y/f; echo 8 > z; echo 9 > sub",
        "part": "echo 10 > f",
        "inner": "echo 11 > f",
    }
    with monkeypatch.context() as patch:
        patch.setattr(claims, "get_volume_path", claims.get_named_path)
        c = fork_settled(nodes=1)
        add_user(c, "a", "/srv")
        add_user(c, "b", "/srv")
        add_user(c, "part", "/srv", subPath="sub")
        add_user(c, "inner", "/srv/x")
        for name, script in scripts.items():
            run(c, name, f"cd /d; {script}")
    for _ in range(2):
        c = reopen(c, tmp_path)
        assert sorted(map(int, run(c, "a", "cat $(find /d -type f)"))) == list(range(1, 12))
        assert run(c, "part", "cat /d/f") + run(c, "inner", "cat /d/f") == ["10", "11"]
