"""The built-in kubectl's exec, attach, run -i, cp, port-forward, debug and logs commands."""

from __future__ import annotations

import io
from pathlib import Path
from typing import Any

import pytest

from kubelab import Cluster
from kubelab.node.runtime.filesystem.base_images import WELCOME
from kubelab.tools.kubectl import remote, streaming
from kubelab.tools.kubectl.cmd import run_attach
from kubelab.tools.kubectl.cmd.attach import ENTER, RECORDED
from kubelab.tools.kubectl.commands import execute

pytestmark = pytest.mark.slow

LOOP = ["sh", "-c", "while true; do echo hi; sleep 5; done"]


def pod(name: str, *containers: dict[str, Any], **spec: Any) -> dict[str, Any]:
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name, "labels": {"app": name}},
        "spec": {"containers": list(containers), **spec},
    }


@pytest.fixture(scope="module")
def built() -> Cluster:
    c = Cluster(nodes=1, dns=False)
    port = {"containerPort": 80, "name": "http"}
    c.apply(pod("web", {"name": "web", "image": "nginx", "ports": [port]}))
    c.apply(pod("loop", *({"name": n, "image": "busybox", "command": LOOP} for n in "ab")))
    c.apply(pod("ask", {"name": "c", "image": "busybox", "command": ["sh"], "stdin": True}))
    c.apply(
        pod("done", {"name": "c", "image": "busybox", "command": ["true"]}, restartPolicy="Never")
    )
    c.apply(pod("stuck", {"name": "c", "image": "nosuch"}))
    c.apply(
        {
            "apiVersion": "v1",
            "kind": "Service",
            "metadata": {"name": "web"},
            "spec": {"selector": {"app": "web"}, "ports": [{"port": 8080, "targetPort": "http"}]},
        }
    )
    c.run(20)
    return c


@pytest.fixture
def cluster(built: Cluster) -> Cluster:
    return built.fork()


def test_exec_and_attach_accept_input(cluster: Cluster) -> None:
    assert execute(cluster, "exec -i web -- cat", "x\n") == (0, "x\n", "")
    code, out, err = execute(cluster, "exec web -- sh -c 'echo a; echo b >&2; exit 3'")
    assert (code, out, err) == (3, "a\n", "b\ncommand terminated with exit code 3\n")
    told = f"{RECORDED}\n{ENTER}\n"
    assert execute(cluster, "attach ask -i", "echo hi; x=1\n") == (0, "hi\n", told)
    assert execute(cluster, "attach ask -i -q", "echo $x\n") == (0, "1\n", "")


def test_run_with_rm_streams_output_and_deletes_the_pod(cluster: Cluster) -> None:
    line = "run once -i --rm --image=busybox --restart=Never -q -- sh"
    code, out, err = execute(cluster, line, "echo $((6*7)); sleep 100; echo late; exit 4\n")
    assert (code, err) == (4, "pod default/once terminated (Error)\n")
    assert out == '42\nlate\npod "once" deleted from default namespace\n'
    line = "run twice -it --rm --image=busybox --restart=Never -- hostname"
    assert execute(cluster, line)[:2] == (0, 'twice\npod "twice" deleted from default namespace\n')


def test_run_detaches_from_a_program_that_never_exits(cluster: Cluster) -> None:
    line = "run {} -it --rm --image={} --restart=Never -q{}"
    code, out, err = execute(cluster, line.format("shell", "busybox:1.28", ""))
    assert (code, out.splitlines()[-1]) == (0, 'pod "shell" deleted from default namespace')
    assert run_attach.STILL_RUNNING not in err
    for name, image, rest in (
        ("server", "nginx", ""),
        ("endless", "busybox", " -- sh -c 'while sleep 1; do :; done'"),
    ):
        began = cluster.now
        code, out, err = execute(cluster, line.format(name, image, rest))
        assert (code, out) == (0, f'pod "{name}" deleted from default namespace\n')
        assert run_attach.STILL_RUNNING in err
        assert (cluster.now - began).total_seconds() < streaming.MAX_WAIT_SECONDS + 60


def test_cp_copies_files_in_both_directions(cluster: Cluster, tmp_path: Path) -> None:
    (tmp_path / "d" / "e").mkdir(parents=True)
    (tmp_path / "d" / "e" / "f").write_bytes(b"\x00\xffbytes")
    assert execute(cluster, ["cp", str(tmp_path / "d"), "web:/tmp"]) == (0, "", "")
    assert execute(cluster, "exec web -- find /tmp/d")[1] == "/tmp/d\n/tmp/d/e\n/tmp/d/e/f\n"
    assert execute(cluster, ["cp", "default/web:/tmp/d", str(tmp_path / "back")]) == (0, "", "")
    assert (tmp_path / "back" / "e" / "f").read_bytes() == b"\x00\xffbytes"
    assert execute(cluster, ["cp", "web:/tmp/d/e/f", str(tmp_path)])[0] == 0
    assert (tmp_path / "f").read_bytes() == b"\x00\xffbytes"
    assert execute(cluster, ["cp", "web:/none", str(tmp_path / "x")]) == (
        0,
        "tar: /none: No such file or directory\n",
        "",
    )


def test_cp_prevents_path_traversal(cluster: Cluster, tmp_path: Path) -> None:
    make = "mkdir -p /a/x; echo evil > /a/x/f; tar cf /t.tar -C /a x; sed -i 's/x.f/../g' /t.tar"
    execute(cluster, ["exec", "web", "--", "sh", "-c", make])
    (tmp_path / "in").mkdir()
    execute(cluster, ["cp", "web:/a/x", str(tmp_path / "in" / "x")])
    assert [path.name for path in tmp_path.iterdir()] == ["in"]


@pytest.mark.parametrize("where", ["pod/web 9000:80", "svc/web 9000:8080", "web 9000:http"])
def test_port_forward_sends_one_request_and_prints_the_response(
    cluster: Cluster, where: str
) -> None:
    code, out, _ = execute(cluster, f"port-forward {where}")
    assert code == 0
    assert out.startswith(
        "Forwarding from 127.0.0.1:9000 -> 80\nForwarding from [::1]:9000 -> 80\n"
        "Handling connection for 9000\nHTTP/1.1 200 OK\n"
    )
    assert out.endswith(f"\n\n{WELCOME}")


def test_port_forward_to_a_closed_port_loses_the_connection(cluster: Cluster) -> None:
    code, _, err = execute(cluster, "port-forward web 81")
    assert code == 1
    assert "dial tcp4 127.0.0.1:81: connect: connection refused" in err
    assert err.endswith("error: lost connection to pod\n")


def test_debug_supports_ephemeral_containers_copies_and_nodes(cluster: Cluster) -> None:
    line = "debug web -i -q --image=busybox --target=web -c look"
    assert execute(cluster, line, "hostname\n") == (0, "web\n", "")
    added = cluster.get("Pod", "web")["spec"]["ephemeralContainers"]
    assert [(row["name"], row["targetContainerName"]) for row in added] == [("look", "web")]
    assert execute(cluster, "debug web --image=busybox -q -- sleep 5") == (0, "", "")
    names = [row["name"] for row in cluster.get("Pod", "web")["spec"]["ephemeralContainers"]]
    assert (names[0], len(names)) == ("look", 2)
    line = "debug web --copy-to=twin --image=busybox -c x -iq -- sh"
    assert execute(cluster, line, "echo copy\n")[:2] == (0, "copy\n")
    assert [row["name"] for row in cluster.get("Pod", "twin")["spec"]["containers"]] == ["web", "x"]
    code, out, _ = execute(cluster, "debug node/node-1 -i --image=busybox", "echo node\n")
    assert code == 0
    assert out.startswith("Creating debugging pod node-debugger-node-1-")
    assert out.endswith(" with container debugger on node node-1.\nnode\n")


def test_logs_supports_prefixes_all_containers_and_follow(cluster: Cluster) -> None:
    out = execute(cluster, "logs loop --all-containers --prefix --tail=1")[1]
    assert out == "[pod/loop/a] hi\n[pod/loop/b] hi\n"
    assert execute(cluster, "logs -f loop -c a --tail=1")[1].startswith("hi\n")
    assert execute(cluster, "logs -l app=none")[2] == "No resources found in default namespace.\n"
    line = "run counts --image=busybox --restart=Never -- sh -c 'echo 1; sleep 20; echo 2'"
    execute(cluster, line)
    cluster.run(5)
    assert execute(cluster, "logs -f counts")[1] == "1\n2\n"


@pytest.mark.parametrize(
    ("line", "said"),
    [
        (
            "exec web ls",
            "error: exec [POD] [COMMAND] is not supported anymore. Use exec [POD] -- "
            "[COMMAND] instead\nSee 'kubectl exec -h' for help and examples",
        ),
        ("exec web", "error: you must specify at least one command for the container"),
        ("exec", "error: pod, type/name or --filename must be specified"),
        (
            "exec done -- ls",
            "error: cannot exec into a container in a completed pod; current phase is Succeeded",
        ),
        ("exec web -c x -- ls", "error: container x is not valid for pod web out of: web"),
        (
            "exec stuck -- ls",
            "error: Internal error occurred: unable to upgrade connection: "
            'container not found ("c")',
        ),
        ("attach", "error: at least 1 argument is required for attach"),
        (
            "attach done",
            "error: cannot attach a container in a completed pod; current phase is Succeeded",
        ),
        (
            "attach web -c x",
            "error: cannot attach to the container: container x is not valid for "
            "pod web out of: web",
        ),
        ("attach none", 'Error from server (NotFound): pods "none" not found'),
        ("run x --rm --image=a", "error: --rm should only be used for attached containers"),
        ("run x -t --image=a", "error: -i/--stdin is required for containers with -t/--tty=true"),
        (
            "port-forward web",
            "error: TYPE/NAME and list of ports are required for port-forward\n"
            "See 'kubectl port-forward -h' for help and examples",
        ),
        ("port-forward svc/web 80:99", "error: Service web does not have a service port 99"),
        (
            "port-forward web x:80",
            "error: error parsing local port 'x': strconv.ParseUint: parsing \"x\": invalid syntax",
        ),
        ("port-forward web 1:no", "error: Pod 'web' does not have a named port 'no'"),
        (
            "port-forward stuck 80",
            "error: unable to forward port because pod is not running. Current status=Pending",
        ),
        ("cp a", "error: source and destination are required"),
        ("cp a b", "error: one of src or dest must be a remote file specification"),
        ("cp web:/a web:/b", "error: one of src or dest must be a local file specification"),
        ("cp nofile web:/tmp", "error: nofile doesn't exist in local filesystem"),
        ("debug web", "error: you must specify --image when not using --copy-to."),
        (
            "debug web -t --image=x",
            "error: -i/--stdin is required for containers with -t/--tty=true",
        ),
        ("debug none --image=x", 'Error from server (NotFound): pods "none" not found'),
        ("logs web -c a b", "error: only one of -c or an inline [CONTAINER] arg is allowed"),
        ("logs web --tail=-2", "error: --tail must be greater than or equal to -1"),
        ("logs web --since=-1s", "error: --since must be greater than 0"),
        (
            "logs loop --all-containers -c a",
            "error: --all-containers=true should not be specified with container name a",
        ),
        (
            "logs -f loop --all-containers --max-log-requests=1",
            "error: you are attempting to "
            "follow 2 log streams, but maximum allowed concurrency is 1, use --max-log-requests to "
            "increase the limit",
        ),
        (
            "logs -l a=b web",
            "error: only a selector (-l) or a POD name is allowed\n"
            "See 'kubectl logs -h' for help and examples",
        ),
    ],
)
def test_invalid_stream_commands_get_the_kubectl_errors(
    built: Cluster, line: str, said: str
) -> None:
    code, _, err = execute(built.fork(), line)
    told = err.removeprefix(f"{RECORDED}\n{ENTER}\n")
    assert (code, told) == (1, f"{said}\n")


@pytest.mark.native
def test_streams_work_against_a_served_cluster(
    cluster: Cluster, capsys: Any, tmp_path: Path, monkeypatch: Any
) -> None:
    (tmp_path / "f").write_text("text\n")
    with cluster.serve(speed=10) as server:
        capsys.readouterr()  # Discard the notice about the clock.
        more = ["--kubeconfig", str(server.kubeconfig)]

        def ask(*words: str) -> tuple[int, str, str]:
            ended = remote.main([*more, *words])
            out, err = capsys.readouterr()
            return ended, out, err

        assert ask("exec", "web", "--", "sh", "-c", "echo a; echo b >&2; exit 3") == (
            3,
            "a\n",
            "b\ncommand terminated with exit code 3\n",
        )
        assert ask("cp", str(tmp_path / "f"), "web:/tmp/g")[0] == 0
        assert ask("exec", "web", "--", "cat", "/tmp/g") == (0, "text\n", "")
        code, out, _ = ask("port-forward", "web", "80")
        assert (code, out.endswith(WELCOME)) == (0, True)
        assert ask("exec", "none", "--", "ls") == (
            1,
            "",
            'Error from server (NotFound): pods "none" not found\n',
        )
        monkeypatch.setattr("sys.stdin", io.StringIO("text\n"))
        assert ask("exec", "-i", "web", "--", "cat") == (0, "text\n", "")
        assert ask("run", "x", "--image=busybox", "--restart=Never", "--", "echo", "hi")[0] == 0
        assert ask("wait", "--for=jsonpath={.status.phase}=Succeeded", "pod/x")[0] == 0
        assert ask("logs", "-f", "x") == (0, "hi\n", "")
