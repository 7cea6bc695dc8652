"""A third-party pack can affect only the simulated cluster, and its resource use is limited."""

from __future__ import annotations

import os
import socket
import sys
from pathlib import Path

import pytest

from kubelab import Cluster
from kubelab.learn.packs.items import TASK, Item
from kubelab.learn.packs.loading import parser, scripts, source
from kubelab.learn.packs.loading.source import PackError
from kubelab.learn.packs.playing.runner import CommandFailedError, Runner

# These tests run last, because their audit hook slows down every later call, even to `id`.
pytestmark = [pytest.mark.slow, pytest.mark.last]

SECRET = "the user's own"
WATCHED: list[tuple[str, str]] = []
LISTENING: list[bool] = []


def hear(event: str, args: tuple[object, ...]) -> None:
    """Record every file that Python opens and every program that it starts."""
    if not LISTENING or (event == "open" and isinstance(args[0], int)):
        return  # A file descriptor was already recorded, by path, when it was opened.
    if event in ("open", "subprocess.Popen", "os.system", "socket.connect"):
        WATCHED.append((event, os.path.realpath(str(args[0])) if event == "open" else str(args[0])))


@pytest.fixture(scope="module", autouse=True)
def heard():
    """Install the audit hook. It cannot be removed, so only these tests' process installs it."""
    sys.addaudithook(hear)


@pytest.fixture(scope="module")
def cluster():
    """A cluster with a pod for `kubectl cp`."""
    c = Cluster(1)
    c.settle()
    c.kubectl("run box --image=busybox -- sleep infinity")
    c.settle()
    return c


@pytest.fixture
def folder(tmp_path, monkeypatch):
    """A pack folder with symlinks to a user's file and folder outside it."""
    pack, home = tmp_path / "pack", tmp_path / "home"
    (pack / "base").mkdir(parents=True)
    home.mkdir()
    (home / "secret.yaml").write_text(f"kind: ConfigMap\napiVersion: v1\ndata: {{a: {SECRET}}}\n")
    (home / "kustomization.yaml").write_text("resources: [secret.yaml]\n")
    (pack / "link.yaml").symlink_to(home / "secret.yaml")
    (pack / "out").symlink_to(home)
    (pack / "base" / "kustomization.yaml").write_text("resources: [../../home/secret.yaml]\n")
    (pack / "good.yaml").write_text("{apiVersion: v1, kind: ConfigMap, metadata: {name: $app}}")
    (pack / "far.env").write_text("KUBELAB_SECRET\n")
    monkeypatch.setenv("KUBELAB_SECRET", SECRET)
    monkeypatch.setenv("KUBE_EDITOR", "touch")
    monkeypatch.chdir(home)
    return pack


def runner(cluster, folder: Path) -> Runner:
    """A runner that executes commands as a pack's script does."""
    return Runner(cluster.fork(), Item("x/y", TASK, "t", "t", folder, names={"app": "cart"}))


@pytest.mark.parametrize(
    "command",
    [
        "apply -f secret.yaml",
        "apply -f ../home/secret.yaml",
        "apply -f {home}/secret.yaml",
        "apply -f link.yaml",
        "apply -f out",
        "apply -f . -R",
        "apply -k ../home",
        "apply -k out",
        "apply -k base",
        "kustomize base",
        "kustomize . -o made.yaml",
        "create configmap a --from-file=../home/secret.yaml",
        "create configmap a --from-file=out",
        "create configmap a --from-file=a=link.yaml",
        "create secret tls a --cert=link.yaml --key=link.yaml",
        "get nodes -o jsonpath-file=link.yaml",
        "get nodes -o go-template-file={home}/secret.yaml",
        "get nodes -o custom-columns-file=link.yaml",
        "patch node node-1 --patch-file=link.yaml",
        "cp box:/etc/hostname made.txt",
        "cp link.yaml box:/tmp/a",
        "cp {home}/secret.yaml box:/tmp/a",
        "cluster-info dump --output-directory=made",
        "edit node node-1",
    ],
)
def test_kubectl_cannot_escape_the_pack_folder(cluster, folder, command):
    home = folder.parent / "home"
    before = sorted(folder.parent.rglob("*"))
    run = runner(cluster, folder)
    WATCHED.clear()
    LISTENING.append(True)
    try:
        status, out, err = run.kubectl(command.format(home=home))
    finally:
        LISTENING.clear()
    assert status and SECRET not in out + err, out
    mine = str(folder.parent)
    assert not [what for what in WATCHED if what[0] != "open" or what[1].startswith(f"{mine}/home")]
    assert sorted(folder.parent.rglob("*")) == before
    assert all(SECRET not in str(each) for each in run.cluster.moment().list("ConfigMap"))


def test_pack_can_read_its_own_files_but_not_the_environment(cluster, folder):
    run = runner(cluster, folder)
    assert run.kubectl("apply -f good.yaml")[1] == "configmap/cart created\n"
    assert run.kubectl("cp good.yaml box:/tmp/a")[0] == 0
    assert run.kubectl("create configmap env --from-env-file=far.env")[0] == 0
    (made,) = (one for one in run.cluster.moment().list("ConfigMap") if "KUBELAB" in str(one))
    assert made["data"] == {"KUBELAB_SECRET": ""}


@pytest.mark.parametrize("field", ["text: ../home/secret.md", "text: out/secret.md"])
def test_text_files_must_be_inside_the_pack(folder, field):
    (folder.parent / "home" / "secret.md").write_text(SECRET)
    (folder / "a.yaml").write_text(f"kind: Task\ntitle: a\n{field}\nchecks: [a]\n")
    with pytest.raises(PackError, match="is not in the pack's folder"):
        parser.parse_item(folder / "a.yaml", "a/a")


@pytest.mark.parametrize(
    "option",
    [
        "scheduler_config: ../home/secret.yaml",
        "epoch: 1",
    ],
)
def test_cluster_arguments_cannot_reach_sockets_or_files(folder, option):
    text = f"kind: Task\ntitle: a\ntext: b\nstart:\n  with: {{{option}}}\nchecks: [a]\n"
    (folder / "a.yaml").write_text(text)
    with pytest.raises(PackError, match=r"a\.yaml:5: "):
        parser.parse_item(folder / "a.yaml", "a/a")


@pytest.mark.native
def test_a_pack_opens_no_connection(cluster, folder):
    with socket.create_server(("127.0.0.1", 0)) as listener:
        address = f"127.0.0.1:{listener.getsockname()[1]}"
        test_cluster_arguments_cannot_reach_sockets_or_files(folder, f"store: etcd://{address}")
        test_kubectl_cannot_escape_the_pack_folder(
            cluster, folder, f"apply -f http://{address}/a.yaml"
        )
        listener.setblocking(False)
        with pytest.raises(BlockingIOError):
            listener.accept()


BOMB = "a0: &a0 [x, x, x, x, x, x, x, x, x, x]\n" + "".join(
    f"a{n}: &a{n} [{', '.join([f'*a{n - 1}'] * 10)}]\n" for n in range(1, 12)
)


@pytest.mark.parametrize(
    ("text", "said"),
    [
        (BOMB, "more than 20,000 values"),
        ("a: " + "[" * 5000 + "]" * 5000, "more than 40 levels"),
        ("x\n" * 50_000_000, "larger than the limit of 200 KB"),
        ("a: &a [*a]", "the anchor &a is not defined"),
        ("a: \x00", "control characters"),
    ],
)
def test_yaml_bombs_and_huge_files_are_rejected_quickly(tmp_path, text, said):
    path = tmp_path / "a.yaml"
    path.write_text(text)
    with pytest.raises(PackError, match=said):
        source.parse_source(source.read_pack_file(path), path.name)


def test_endless_script_hits_the_event_limit(cluster, folder, monkeypatch):
    monkeypatch.setattr("kubelab.learn.packs.playing.runner.MAX_EVENTS", 5_000)
    run = runner(cluster, folder)
    with pytest.raises(CommandFailedError, match="more than 5,000 events"):
        run.run(scripts.parse("skip 10000h"))


@pytest.mark.parametrize(
    "program",
    [
        "x=a; while true; do x=$x$x; done",
        "echo aaaaaaaa > a; while true; do cat a a > b; cat b b > a; done",
        "printf %1000000000d 1",
        r'awk "BEGIN{printf \"%1000000000d\", 1}"',
    ],
)
def test_container_memory_use_is_bounded(cluster, folder, program):
    run = runner(cluster, folder)
    run.run(scripts.parse(f"kubectl run b --image=busybox --restart=Never -- sh -c '{program}'"))
    run.cluster.settle()
    status, out, _ = run.kubectl("logs b")
    assert status == 0
    assert "out of memory" in out or "on and on" in out


def test_repeated_squaring_wraps_around_and_becomes_an_ordinary_busy_loop(cluster, folder):
    program = "x=9; for i in $(seq 200); do x=$((x*x)); done; echo $x; "
    program += "while true; do x=$((x*x)); done"
    run = runner(cluster, folder)
    run.cluster.kubectl(["run", "b", "--image=busybox", "--", "sh", "-c", program])
    run.cluster.run(10)
    assert abs(int(run.cluster.kubectl("logs b"))) < 2**63
    assert run.cluster.get("pod/b")["status"]["containerStatuses"][0]["ready"]


def test_kustomizations_cannot_multiply_without_end(cluster, folder, monkeypatch):
    monkeypatch.setattr("kubelab.tools.kubectl.filesystem.MAX_FENCED_READS", 100)
    for level in range(30):
        (folder / f"k{level}").mkdir()
        below = f"resources: [../k{level + 1}, ../k{level + 1}/]" if level < 29 else "namePrefix: a"
        (folder / f"k{level}" / "kustomization.yaml").write_text(below)
    status, _, error = runner(cluster, folder).kubectl("kustomize k0")
    assert status and "limited to reading 100 files" in error
