"""The background process's files, including those of format 1."""

import json
import shutil
import zipfile

import pytest

from kubelab import Cluster
from kubelab.cli.background import old_pickles
from kubelab.cli.background.home import Home
from kubelab.cli.background.process import BackgroundProcess
from kubelab.cli.background.state import StateFolder
from kubelab.sim.host import storage
from kubelab.tools.standins import Workstation
from kubelab.tools.standins.invocation import CommandError
from tests.support.tidy import ROOT

pytestmark = pytest.mark.slow

RECORDED = ROOT / "tests/compat/9db6b6d/background"


@pytest.fixture
def home(tmp_path, monkeypatch):
    monkeypatch.setenv("KUBELAB_HOME", str(tmp_path / "home"))
    home = Home()
    home.create()
    shutil.copy(RECORDED / "clusters/kubelab.zip", home.clusters)
    return home


def load(home):
    state = StateFolder(home, Workstation(Cluster))
    return state, " ".join(state.load())


def start(state):
    local = state.owner.clusters["kubelab"]
    state.owner.start_cluster(local)
    local.cluster.settle()
    return local.cluster


@pytest.mark.parametrize("name", ["kubelab", "minikube"])
def test_the_migration_keeps_every_key_and_file(home, name):
    old = RECORDED / f"clusters/{name}.zip"
    shutil.copy(old, home.clusters)
    load(home)
    state, notices = load(home)
    assert not notices
    assert state.get_file(name, ".format-1").read_bytes() == old.read_bytes()
    assert state.private[name].secrets.token == "recorded-token"
    with zipfile.ZipFile(old) as archive:
        world, _ = old_pickles.load(archive.read("world.pickle"))
    cluster = state.owner.clusters[name].cluster
    for key, part in world.components.entries_.items():
        part = vars(part).get("part", part)
        if key.startswith("etcd"):
            assert cluster.world.components[key].store.latest == part.store.latest
        if key.startswith("runtime"):
            assert cluster.world.components[key].disk.volumes == part.disk.volumes
            assert cluster.world.components[key].images.images == part.images.images


def test_a_stopped_cluster_costs_nothing_while_time_passes(home):
    state, _ = load(home)
    start(state)
    state.save_cluster(state.owner.clusters["kubelab"])
    state, _ = load(home)
    cluster = state.owner.clusters["kubelab"].cluster
    cluster.run(90 * 86400)
    assert len(cluster.trace) < 1000
    assert start(state).curl("answer", "http://answer/").body == "42"


def test_a_script_runs_again_only_in_a_container_that_counts_as_restarted(home, capsys):
    state, _ = load(home)
    cluster = start(state)
    cluster.kubectl("run job --image=busybox -- sh -c 'for i in 1 2 3; do echo $i; sleep 99; done'")
    cluster.run(120)
    state.save_cluster(state.owner.clusters["kubelab"])
    # A notebook that opens the file of a running cluster continues the script.
    opened = Cluster.open(state.get_file("kubelab"))
    opened.run(100)
    assert opened.kubectl("logs job").split() == ["1", "2", "3"]
    cluster = start(load(home)[0])
    cluster.run(30)
    assert cluster.get("pod/job")["status"]["containerStatuses"][0]["restartCount"] == 1
    assert cluster.kubectl("logs job").split() == ["1"]
    assert "their first line" not in capsys.readouterr().err


def test_an_old_file_without_a_pickle_keeps_its_objects(home):
    with zipfile.ZipFile(RECORDED / "clusters/kubelab.zip") as archive:
        record = archive.read("cluster.json")
    with zipfile.ZipFile(home.clusters / "kubelab.zip", "w") as archive:
        archive.writestr("cluster.json", record)
        archive.writestr("world.pickle", "")
    state, notices = load(home)
    assert "only API objects" in notices
    assert "could not be restored" not in notices
    objects = {(obj["kind"], obj["metadata"]["name"]): obj for obj in json.loads(record)["objects"]}
    assert start(state).get("service/answer")["spec"] == objects["Service", "answer"]["spec"]


def test_a_file_without_its_private_file_runs_no_code(home):
    load(home)
    (home.clusters / "kubelab.private.json").unlink()
    state, notices = load(home)
    assert "allow_code" in notices
    assert "stand-in" in start(state).curl("answer", "http://answer/").body


def test_a_migration_that_cannot_write_is_tried_again(home, monkeypatch):
    def fail(*args):
        raise OSError(28, "No space left on device")

    with monkeypatch.context() as patch:
        patch.setattr(storage, "write_file", fail)
        assert "No space left" in load(home)[1]
    assert list(load(home)[0].owner.clusters) == ["kubelab"]


def test_a_newer_file_is_protected_and_a_damaged_one_is_set_aside(home):
    newer = home.clusters / "newer.kubelab"
    newer.write_text('{"kind": "kubelab cluster", "format": 99}')
    for text in ("first", "second"):
        (home.clusters / "broken.kubelab").write_text(text)
        state, notices = load(home)
        assert "broken.kubelab is damaged" in notices
    assert {path.read_text() for path in home.clusters.glob("*.unreadable")} == {"first", "second"}
    assert newer.exists()
    with pytest.raises(CommandError, match="upgrade kubelab"):
        state.check_writable(newer)


def test_a_command_that_waits_does_not_hold_up_saving(home):
    process = BackgroundProcess(home)
    workstation, state = process.workstation, process.workstation.state
    state.load()
    local = workstation.clusters["kubelab"]
    local.power_on()
    local.cluster.settle()
    local.cluster.kubectl("create configmap late")
    process.next_save, answers = 0, iter([False, True])
    with process.lock:
        assert workstation.wait_until(local.cluster, lambda: next(answers), 60)
    workstation.close()
    reopened, _ = load(home)
    assert "late" in start(reopened).kubectl("get configmaps")
