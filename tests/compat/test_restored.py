"""What programs and notebooks of 0.2.0 rely on: keys of the map's frame, and links to lessons."""

from kubelab import Cluster, views
from kubelab.learn.saved_work import work_file
from kubelab.learn.workspace import course_copy


def test_the_nodes_of_the_map_have_their_requests():
    c = Cluster(nodes=1, dns=False)
    c.kubectl("create deployment web --image=nginx --replicas=0")
    c.kubectl("set resources deployment web --requests=cpu=500m")
    c.kubectl("scale deployment web --replicas=2")
    c.settle()
    for view in (views.architecture(c), views.cluster(c)):
        [node] = [one for one in view.frame["nodes"] if one["name"] == "node-1"]
        assert node["requested"]["value"] == 1000
        assert sum(node["shares"]["cpu"].values()) == 1000 / node["allocatable"]["value"]
    assert {"nodes", "tray", "down", "revision"} <= views.cluster(c).frame.keys()


def test_the_links_of_a_restored_notebook_have_targets(tmp_path):
    old, new = tmp_path / "old", tmp_path / "new"
    old.mkdir()
    (old / "mine.ipynb").write_text('{"cells": [{"source": "[Raft](05-raft.ipynb)"}]}')
    course_copy.update_copy(new, {"more/raft.ipynb": b"{}"})
    work_file.restore_files(work_file.collect_work(old), new)
    assert "(more/raft.ipynb)" in (new / "05-raft.ipynb").read_text()
    assert list(work_file.collect_work(new).files) == ["mine.ipynb"]
