"""The built-in kubectl gives the real one's verdict for each command, role and way to name a user.

`record.py` recorded the verdicts. `DIFFERENCES` lists those that kubelab does not share.

Kubernetes 1.34 lets `get` alone open a stream, whereas 1.36 and kubelab need `create`. The
recording does not show this. Its nodes have no kubelets, so every WebSocket fails, and kubectl
falls back to a POST.
"""

import json
import shlex
import shutil
from datetime import timedelta

import pytest

from kubelab import Cluster
from kubelab.api.credentials import signing, x509
from kubelab.tools.kubectl import commands, identity, remote
from tests.stories.realplane.kubelets import NODES, node
from tests.tools.access import table

pytestmark = pytest.mark.slow

VERDICTS = json.loads(table.RECORDING.read_text())["verdicts"]
# Each remaining difference: its reason, the commands, the roles, and kubelab's verdict.
DIFFERENCES = (
    (
        "The real kubectl prints the refusal, but exits with 0. Here, a program gets an exception.",
        ("cordon", "uncordon"),
        ("get-only",),
        "no patch nodes",
    ),
)


def get_expected(command, role, recorded):
    for _, beginnings, roles, verdict in DIFFERENCES:
        if command.startswith(beginnings) and role in roles:
            return verdict
    return recorded


def compare(command, run, cluster, tokens, ways=table.WAYS):
    """Run a command's cases with a function that returns an exit code, stdout and stderr."""
    seen, expected = {}, {}
    for case, recorded in VERDICTS[command].items():
        role, way = case.split()
        if way in ways:
            table.reset(cluster.request, command)
            result = run(table.build_line(command, role, way, tokens))
            seen[case] = table.judge(command, *result)
            expected[case] = get_expected(command, role, recorded)
    assert seen == expected


@pytest.fixture(scope="module")
def prepared(tmp_path_factory):
    """The cluster, the tokens, and the files that the commands read."""
    cluster, folder = Cluster(nodes=[node(name) for name in NODES]), tmp_path_factory.mktemp("set")
    cluster.settle()
    key = signing.derive_pki_key("user", 0)
    files = {"user.key": x509.encode_private_key(key)}
    for role in table.ROLES:
        request = x509.create_request((("CN", role),), key)
        files[f"{role}.crt"] = x509.issue_certificate(
            x509.read_request(request),
            cluster.now,
            cluster.now + timedelta(days=1),
            ("client auth",),
            signing.derive_pki_key("ca", cluster.world.pki_seed),
        )
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        tokens = table.set_up(cluster.kubectl, cluster.run, folder, request)
    texts, cluster.kubeconfig = table.build_files(identity.build_default_config(), tokens)
    account = json.dumps({"spec": {"serviceAccountName": "cluster-admin", "nodeName": "node-1"}})
    cluster.kubectl(
        f"run tool -n shop --image=bitnami/kubectl --overrides='{account}' --command -- sleep 1d"
    )
    cluster.settle()
    return cluster, tokens, files | texts


@pytest.fixture
def world(prepared, tmp_path, monkeypatch):
    cluster, tokens, files = prepared
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("KUBE_EDITOR", table.EDITOR)
    return cluster.fork(), tokens


def test_the_recording_covers_the_table_and_needs_each_difference():
    cases = [(command, *case.split()) for command in VERDICTS for case in VERDICTS[command]]
    assert cases == table.list_cases()
    for reason, beginnings, roles, verdict in DIFFERENCES:
        recorded = [
            VERDICTS[command][f"{role} {way}"]
            for command, role, way in cases
            if command.startswith(beginnings) and role in roles
        ]
        assert recorded, reason
        assert verdict not in recorded, reason


def test_every_command_that_sends_a_request_is_in_the_table():
    # The recording's control plane has no metrics server.
    left_out = {*identity.LOCAL, "top"}
    assert {command.split()[0] for command in table.COMMANDS} == commands.VERBS.keys() - left_out


@pytest.mark.parametrize("command", table.COMMANDS)
def test_in_python(world, command):
    if command.startswith("edit") and not shutil.which("sed"):
        pytest.skip("the editor is sed")
    cluster, tokens = world

    def run(line):
        # kubectl refuses a second restart within one second.
        cluster.run(1 if "restart" in line else 0)
        return commands.execute(cluster, line)

    compare(command, run, cluster, tokens)


def select_commands(*beginnings, without=()):
    """Return the table's commands. Those that only send plain requests are left to the sweep."""
    return [
        pytest.param(command, marks=() if command.startswith(beginnings) else pytest.mark.sweep)
        for command in table.COMMANDS
        if not any(word in command for word in without)
    ]


@pytest.mark.parametrize(
    "command",
    select_commands(
        "exec web", "attach", "cp web", "port-forward web", "get pods -w", "edit", "wait"
    ),
)
def test_in_the_terminal(world, prepared, command):
    cluster, tokens = world
    cluster.terminal(f"export KUBE_EDITOR='{table.EDITOR}'", files=prepared[2])

    def run(line):
        # An attached or listening kubectl has been allowed if it is still running.
        output = cluster.terminal(f"timeout 3 kubectl {line} 2>errors")
        code = 0 if output.status == 124 else output.status
        return code, str(output), cluster.terminal_session.read_file("errors")

    compare(command, run, cluster, tokens)


@pytest.mark.parametrize(
    "command",
    select_commands(
        "exec web",
        "get secrets",
        "wait",
        without=(".json", "edit", " -w", "attach", "cp ", "port-forward"),
    ),
)
def test_in_a_pod(world, command):
    cluster, tokens = world

    def run(line):
        cluster.run(1 if "restart" in line else 0)
        return commands.execute(cluster, f"exec -n shop tool -- kubectl {line}")

    compare(command, run, cluster, tokens, ways=("as", "as-group", "token"))


@pytest.mark.native
@pytest.mark.parametrize("command", ["exec web -- hostname", "port-forward web :80"])
def test_over_https(world, command, capsys):
    cluster, _ = world
    server = cluster.serve(kubeconfig="served.conf", speed=100)

    def run(line):
        code = remote.main(["--kubeconfig=served.conf", *shlex.split(line)])
        return code, *capsys.readouterr()

    with server:
        # A server only accepts the tokens that were issued while it was running.
        tokens = {
            role: cluster.kubectl(f"create token -n shop {role} --duration=24h").strip()
            for role in table.ROLES
        }
        compare(command, run, cluster, tokens, ways=("as", "as-group", "token"))
