"""The etcd view names what decided the stored state."""

import pytest

from kubelab import Cluster, views
from kubelab.etcd import EtcdCluster, EtcdError
from tests.support.tiers import mark_others
from tests.views.stored_stories import play

# What the headline's first and second lines must contain.
ANSWERS = {
    "held volume, later": ("disk is not removed while claim data uses it", "pv-protection"),
    "held CRD": ("until Backup nightly is gone", "example.com/cleanup"),
    "undone scaling": ("The Deployment controller has undone your change", "is back at 2"),
    "ignored status": ("etcd stored nothing", "only the status subresource"),
    "defragmentation": ("has defragmented its file from", "only marked as free"),
    "request": ("etcd has no part in this request", "gets HTTP 200"),
    "held claim, forced": ("data is not removed while pod writer", "Your request changed nothing"),
    "held claim, no manager": ("pvc-protection", "The controller manager is stopped"),
    "released resource": ("Backup nightly is gone from etcd", "example.com/cleanup"),
    "forced CRD": ("is gone, but etcd keeps 1 key", "Backup nightly is left behind"),
    "creation in a held namespace": ("Namespace shop is not removed", "example.com/archive"),
    "same value": ("leaves Deployment web as it was", "The key stays at revision"),
    "pruned field": ("etcd stored nothing", "drops the field color"),
    "forbidden": ("etcd stored nothing", 'User "ann" cannot delete'),
    "created again": ("The root CA publisher has created", "is a new object"),
    "collected Job": ("The TTL controller has deleted Job once", "ttlSecondsAfterFinished"),
    "compaction": ("but its file stays at", "Only a defragmentation"),
    "defragmentation alone": ("which stays at", "until a compaction"),
    "compacted read": ("revision 5 has been compacted", "history starts at"),
    "compacted watch": ("canceled your watch", "starts at revision 5"),
    "namespace behind a broken webhook": ("Namespace shop", 'webhook "guard.example.com"'),
    "held by a copied finalizer": ("while it has the finalizer", "remove the finalizer"),
    "tracked pod without a Job": ("You deleted Pod writer", "Claim data"),
    "owner in another namespace": ("has deleted Secret token", "is in namespace default"),
    "owner with another UID": ("has deleted Secret token", "has another UID"),
    "undone rule": ("aggregation controller has undone your change", "aggregationRule"),
    "removed default": ("leaves Deployment web as it was", "puts strategy back"),
    "command in a pod": ("etcd has stored nothing for this command", ""),
    "silent node": ("etcd still says that node-2 is Ready", "powered off"),
}
ETCDCTL = (
    "cd /etc/kubernetes/pki/etcd && etcdctl --cacert=ca.crt --cert=server.crt --key=server.key"
)
MANIFEST = "/etc/kubernetes/manifests/etcd.yaml"


def read(cluster, view=views.etcd):
    sentence = view(cluster.fork()).state()["head"]["sentence"]
    return sentence["what"], sentence["why"]


@pytest.mark.slow
@pytest.mark.parametrize("story", mark_others(list(ANSWERS), "sweep", keep=6))
def test_the_default_view_names_the_cause(story):
    for line, words in zip(read(play(story)), ANSWERS[story], strict=True):
        assert words in line and "heartbeats alone" not in line


@pytest.mark.slow
@pytest.mark.parametrize("story", ["held volume", "held claim, no manager"])
def test_no_view_advises_removing_a_built_in_finalizer(story):
    for view in (views.etcd, views.architecture):
        what, why = read(play(story), view)
        assert "is not removed" in what and "remove the finalizer" not in why


@pytest.mark.slow
@pytest.mark.parametrize("story", ["undone rule", "created again"])
def test_the_write_that_undoes_a_change_is_drawn(story):
    c = play(story)
    cells = views.etcd(c.fork()).frame["history"]["cells"]
    assert len(cells) == 2 and len({(one["row"], one["column"]) for one in cells}) == 2
    assert read(c, views.controllers)[0] == read(c)[0]


def test_a_request_that_changes_nothing_shows_its_key():
    outcome = views.etcd(play("ignored status")).frame["outcome"]
    assert outcome["key"] == "/registry/example.com/backups/default/nightly"


@pytest.mark.slow
def test_a_refused_deletion_in_a_namespace_is_retried_with_backoff():
    trace = play("namespace behind a broken webhook").trace
    assert 3 < sum(one.detail.get("act") == "delete all configmaps" for one in trace) < 30


@pytest.mark.slow
def test_the_advice_for_a_held_crd_leaves_no_key_behind():
    c = play("held CRD")
    c.terminal(
        """kubectl patch backup nightly --type=merge -p '{"metadata":{"finalizers":null}}'"""
    )
    c.settle()
    assert not [one for one in c.moment().keys("/registry/") if b"example.com" in one.key]


@pytest.mark.slow
def test_the_drawn_sizes_are_those_of_endpoint_status():
    for story in ("compaction", "defragmentation"):
        c = play(story)
        size, status = views.etcd(c.fork()).frame["size"], c.etcd.status()
        assert size["bytes"]["value"] == status.dbSize
        assert size["used"]["value"] == pytest.approx(status.dbSizeInUse, rel=0.05)
        assert (size["bytes"]["value"] < size["bytes_before"]["value"]) == (story != "compaction")


def test_a_full_database_names_its_quota():
    etcd = EtcdCluster(members=1, quota_bytes=100_000)
    etcd.settle()
    with pytest.raises(EtcdError, match="space exceeded"):
        for _ in range(20):
            etcd.put("big", "x" * 10_000)
    etcd.settle()
    assert "has reached the quota of 100 kB" in read(etcd)[0]


@pytest.mark.parametrize(
    ("revision", "defragments", "advice"),
    [
        (0, True, "keeps old revisions"),
        (9, False, "Defragment, and then"),
        (2, True, "compact up to the latest revision"),
    ],
)
def test_the_advice_for_a_full_database_follows_what_has_been_done(revision, defragments, advice):
    etcd = EtcdCluster(members=1, quota_bytes=100_000)
    etcd.settle()
    with pytest.raises(EtcdError, match="space exceeded"):
        for _ in range(20):
            etcd.put("big", "x" * 9_000)
    if revision:
        etcd.compact(revision)
    if defragments:
        etcd.defragment()
    with pytest.raises(EtcdError, match="space exceeded"):
        etcd.put("small", "x")
    etcd.settle()
    assert advice in read(etcd)[1]


@pytest.mark.sweep
def test_a_cluster_keeps_running_on_a_full_database_and_recovers():
    c = Cluster(nodes=1, control_plane="kubeadm")
    c.settle()
    flag = "    - --quota-backend-bytes=600000"
    c.terminal(f"""ssh control-plane "sed -i '/--data-dir/a\\{flag}' {MANIFEST}"\nskip 100s""")
    assert "has reached the quota of 600 kB" in read(c)[0] and len(c.trace) < 20_000
    c.terminal(f"etcdctl compact {c.revision}\netcdctl defrag\nkubectl create configmap a")
    assert "The file is back to" in read(c)[1]
    assert "created" in c.terminal("etcdctl alarm disarm\nkubectl create configmap a")


@pytest.mark.sweep
def test_a_restore_takes_effect_only_when_etcd_runs_on_it():
    c = Cluster(nodes=1, control_plane="kubeadm")
    c.settle()
    c.terminal(f'ssh control-plane "{ETCDCTL} snapshot save /opt/a.db"\nkubectl create cm late')
    c.terminal('ssh control-plane "etcdutl snapshot restore /opt/a.db --data-dir /var/lib/new"')
    assert "only unpacked in /var/lib/new" in read(c)[0]
    c.terminal(
        f"""ssh control-plane "sed -i 's#/var/lib/etcd#/var/lib/new#' {MANIFEST}"\nskip 60s"""
    )
    what, why = read(c)
    assert "restored from a snapshot" in what and "Restart the API server" in why
    (row,) = views.etcd(c.fork()).frame["restoration"]["keys"]
    assert (row["name"], row["change"]) == ("ConfigMap late", "lost")
    c.shell("control-plane", "crictl stop $(crictl ps -q --name kube-apiserver)")
    c.run(60)
    assert "Lost: ConfigMap late" in read(c)[1]
