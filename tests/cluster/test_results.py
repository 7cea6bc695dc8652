"""Results are about the object that was asked for, and say what they leave out."""

import pytest

from kubelab import Cluster, views
from kubelab.sim.interface import tables
from kubelab.sim.interface.notices import Notices
from tests.support.boots import fork_settled


@pytest.fixture
def c():
    c = fork_settled(nodes=2, dns=False)
    c.kubectl("run db --image=nginx")
    c.settle()
    return c


@pytest.mark.parametrize(
    "spec",
    [
        {},
        {"schedulingGates": [{"name": "wait"}]},
        {"schedulerName": "other"},
        {"nodeName": "node-2"},
    ],
    ids=["stopped", "gated", "other scheduler", "nodeName"],
)
def test_a_new_pod_does_not_inherit_the_decisions_of_its_name(c, spec):
    c.kubectl("delete pod db")
    assert c.scheduler.explain("db").node
    if not spec:
        c.faults.stop("scheduler")
    spec = {"containers": [{"name": "db", "image": "nginx"}], **spec}
    c.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "db"}, "spec": spec})
    c.run(2)
    with pytest.raises(LookupError, match="is on node-2" if "nodeName" in spec else "not decided"):
        c.scheduler.explain("db")
    view = views.scheduler(c, "db")
    assert c.scheduler.decisions("db") == [] and not view.frame["decided"]
    assert "After this step" not in str(view)


def test_decisions_are_those_of_the_current_pod_and_outlast_a_restart(c):
    c.kubectl("delete pod db")
    start = c.world.now
    c.kubectl("run db --image=nginx")
    c.settle()
    (decision,) = c.scheduler.decisions("db")
    assert decision.ns > start
    c.faults.stop("scheduler")
    c.faults.start("scheduler")
    c.run(2)
    assert c.scheduler.explain("db") == decision


def test_decisions_say_that_they_predate_the_history(c, tmp_path):
    c.save(tmp_path / "saved")
    decisions = Cluster.open(tmp_path / "saved").scheduler.decisions("db")
    assert decisions == [] and "predates" in decisions._repr_html_()


def test_why_takes_a_change(c):
    change = c.changes(kind="Pod")[-1]
    assert c.why(change) == c.why("pod/db")


def test_an_empty_result_keeps_its_columns(c):
    pytest.importorskip("pandas")
    c.load.start(f"http://{c.get('pod/db')['status']['podIP']}/")
    stats, samples = c.load.stats(), c.load.samples()
    c.run(2)
    pairs = [
        (c.changes(since=c.revision), c.changes()),
        (c.why("pod/db")[:0], c.why("pod/db")),
        (c.scheduler.decisions("missing"), c.scheduler.decisions("db")),
        (stats, c.load.stats()),
        (samples[:0], c.load.samples()),
    ]
    for empty, full in pairs:
        assert empty.to_pandas().empty and not full.to_pandas().empty
        assert list(empty.to_pandas()) == list(full.to_pandas())


@pytest.mark.slow
def test_the_results_of_a_large_cluster_say_what_they_lack(c, capsys, monkeypatch):
    pytest.importorskip("pandas")
    monkeypatch.setattr(tables, "_NOTICES", Notices())
    c.changes(noise=True).to_pandas()
    c.scheduler.explain("db").to_pandas()
    assert not capsys.readouterr().err and "hollow" not in str(c.changes(noise=True))
    large = fork_settled(nodes=41)
    large.kubectl("run db --image=nginx")
    large.settle()
    assert "hollow" in str(large.changes(kind="Pod"))
    large.changes(noise=True).to_pandas()
    assert "hollow" in capsys.readouterr().err
    decision = large.scheduler.explain("db").trim()
    assert len(decision.to_pandas()) == 12 and "only the 12 best" in capsys.readouterr().err
