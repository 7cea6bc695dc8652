"""A container starts as on a real node: from its image's record, through one lookup."""

import json
import shlex
import warnings

import pytest

from kubelab import Cluster
from kubelab.cluster.image_warnings import explain_image
from kubelab.node.programs import catalog
from kubelab.node.programs.launcher import ProgramLauncher
from kubelab.node.runtime.image_records import known
from kubelab.node.runtime.process import Server
from kubelab.tools.kubectl.errors import KubectlError
from tests.support.tiers import mark_others

SCRIPT = "#!/bin/sh\necho started\n"


@pytest.fixture(scope="module")
def started():
    cluster = Cluster(nodes=1)
    cluster.settle()
    return cluster


@pytest.fixture
def c(started):
    return started.fork()


def create(c, name, image, volumes=(), **fields):
    container = {"name": "main", "image": image, **fields}
    spec = {"restartPolicy": "Never", "containers": [container], "volumes": list(volumes)}
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        c.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec})


def get_outcome(c, name):
    state = c.get("pod", name)["status"]["containerStatuses"][0]["state"]
    if "terminated" not in state:
        return "running" if "running" in state else state["waiting"]["reason"]
    is_start_error = state["terminated"]["reason"] == "StartError"
    return "StartError" if is_start_error else state["terminated"]["exitCode"]


def run(c, image, **fields):
    create(c, "p", image, **fields)
    c.run(8)
    return get_outcome(c, "p")


def mount(path):
    return {
        "volumes": [{"name": "v", "emptyDir": {}}],
        "volumeMounts": [{"name": "v", "mountPath": path}],
    }


def list_causes(c):
    return [row for event in c.trace for row in event.detail.get("refusals", ())]


def build(c, folder, dockerfile, script=SCRIPT, tag="app:1"):
    (folder / "Dockerfile").write_text(dockerfile)
    (folder / "start.sh").write_bytes(script.encode())
    return c.build_image(tag, folder)


@pytest.mark.parametrize(
    ("image", "fields", "outcome", "log"),
    [
        ("nginx", {"args": ["nope"]}, 127, "/docker-entrypoint.sh: 47: exec: nope: not found"),
        ("nginx:1.14.2", {"args": ["nope"]}, "StartError", ""),
        ("postgres:17", {"args": ["nope"]}, 127, "line 377: exec: nope: not found"),
        ("redis", {"args": ["--port", "7000"]}, "running", "7000"),
        ("curlimages/curl", {"args": ["sleep", "infinity"]}, "running", ""),
        ("curlimages/curl", {"args": ["nowhere.invalid"]}, 6, "Could not resolve"),
        ("nginx", {"command": ["/docker-entrypoint.sh"]}, 0, ""),
        ("busybox", {"command": ["sh", "-c", "curl web"]}, 127, "curl: not found"),
        ("alpine", {"command": ["sh", "-c", "apk add curl >/dev/null; curl x.invalid"]}, 6, ""),
        ("busybox", {"command": ["cd", "/tmp"]}, "StartError", ""),
        ("python:3.12", {"command": ["pyhton", "app.py"]}, "StartError", ""),
        ("python:3.12-slim", {"command": ["python", "app.py"]}, 2, "can't open file '/app.py'"),
        ("registry.k8s.io/pause:3.10", {"command": ["sleep", "9"]}, "StartError", ""),
        ("acme/tool:1", {"command": ["sleep 3600"]}, "StartError", ""),
        ("acme/tool:1", {"command": ["/bin/sh -c", "date"]}, "StartError", ""),
        ("acme/tool:1", {"command": ["--verbose"]}, "StartError", ""),
        # What may exist is never reported as missing.
        ("acme/tool:1", {"args": ["--verbose"]}, 0, "a stand-in"),
        ("acme/tool:1", {"args": ["say hello"]}, 0, "a stand-in"),
        ("acme/tool:1", {"command": ["/opt/My App/run"]}, 0, "a stand-in"),
        ("acme.azurecr.io/nginx:v2", {"command": ["/start.sh"]}, "running", "ready"),
        ("acme.azurecr.io/redis:v2", {"securityContext": {"runAsNonRoot": True}}, "running", ""),
        ("acme/tool:1", {"command": ["/app/start.sh"]}, 0, "a stand-in"),
        ("postgres:17", {"command": ["pg_dump"]}, 0, "a stand-in"),
        ("python:3.12", {"command": ["sh", "-c", "pip install celery && celery"]}, 0, "celery"),
    ],
)
def test_the_command_line_decides_what_runs(c, image, fields, outcome, log):
    assert run(c, image, **fields) == outcome
    assert log in c.kubectl("logs p")


@pytest.mark.parametrize(
    ("line", "script", "fields", "outcome", "cause"),
    [
        ('ENTRYPOINT ["/app/start.sh"]', SCRIPT, {}, 0, None),
        ('ENTRYPOINT ["/app/strat.sh"]', SCRIPT, {}, "StartError", "not-found"),
        ('ENTRYPOINT ["/app/start.sh"]', SCRIPT, mount("/app"), "StartError", "hidden-by-mount"),
        ('CMD ["bash", "/app/start.sh"]', SCRIPT, {}, "StartError", "not-found"),
        ('CMD ["/app/start.sh"]', SCRIPT.replace("\n", "\r\n"), {}, 255, "windows-line-endings"),
        ('CMD ["/app/start.sh"]', "echo started\n", {}, 255, "no-shebang"),
        ('CMD ["/app/start.sh"]', "#!/usr/bin/env bash\n", {}, 127, "not-found"),
        ('CMD ["/app/start.sh"]', "#!/app/start.sh\n", {}, 255, "not-found"),
        ('RUN apk add jq\nCMD ["sh start.sh"]', SCRIPT, {}, "StartError", "not-found"),
        ('CMD ["/app"]', SCRIPT, {}, "StartError", "directory"),
        ('ENV PATH=/app\nCMD ["sleep", "1"]', SCRIPT, {}, "StartError", "not-on-path"),
        ('ENV PATH=/app\nCMD ["start.sh"]', SCRIPT, {}, 0, None),
        ("CMD []", SCRIPT, {}, "CreateContainerError", None),
        ('RUN apk add bash\nCMD ["bash", "/app/start.sh"]', SCRIPT, {}, 0, None),
        ('CMD ["stand-in"]', SCRIPT, {}, "running", None),
    ],
)
def test_a_built_image_fails_with_its_cause(c, tmp_path, line, script, fields, outcome, cause):
    report = build(c, tmp_path, f"FROM alpine\nCOPY start.sh /app/\n{line}\n", script)
    assert run(c, "app:1", **fields) == outcome
    assert [failure["cause"] for failure in list_causes(c)] == [cause] * bool(cause)
    if fields:
        assert list_causes(c)[0]["mount"] == "/app"
    else:
        assert (report.program == "nothing") == (outcome not in (0, "running"))


def test_a_rebuild_that_only_installs_a_tool_is_another_image(c, tmp_path):
    reports = [build(c, tmp_path, f"FROM alpine\n{line}") for line in ("", "RUN apk add curl")]
    assert reports[0].digest != reports[1].digest


@pytest.mark.parametrize(
    ("image", "is_ready"), [("python:3.12-slim", False), ("python:3.12", True), ("acme/py", True)]
)
@pytest.mark.parametrize("command", ["curl -f localhost:8000", "sh -c 'curl -f localhost:8000'"])
def test_a_probe_has_only_the_tools_of_its_image(c, image, is_ready, command):
    probe = {"exec": {"command": shlex.split(command)}}
    run(c, image, command=["python", "-m", "http.server", "8000"], readinessProbe=probe)
    assert c.get("pod", "p")["status"]["containerStatuses"][0]["ready"] == is_ready


def test_a_probe_does_not_fail_because_its_tool_is_not_simulated(c):
    probe = {"exec": {"command": ["sh", "-c", "gzip -t /etc/hosts"]}}
    run(c, "nginx", readinessProbe=probe)
    assert c.get("pod", "p")["status"]["containerStatuses"][0]["ready"]


def test_people_borrow_tools_but_neither_shells_nor_servers(c):
    run(c, "busybox", args=["sleep", "3600"])
    output = c.terminal("""kubectl exec p -- sh -c 'for i in 1 2; do echo 1 | jq . 2>&1; done'""")
    assert output == "kubelab: the real image has no jq, so this one is borrowed\n1\n1\n"
    for program in ("bash", "nginx"):
        with pytest.raises(KubectlError, match="executable file not found"):
            c.kubectl(f"exec p -- {program}")
    c.kubectl("debug p --image=busybox -c extra -- jq -n 7")
    c.run(5)
    assert c.kubectl("logs p -c extra").endswith("borrowed\n7\n")


@pytest.mark.parametrize(
    ("description", "fields", "outcome"),
    [
        ("entrypoint: [app]", {"args": ["--fast"]}, "running"),
        ("entrypoint: [ap]", {}, "StartError"),
        ("entrypoint: [ap]", {"command": ["app"]}, "running"),
        ("cmd: [app]", {"args": ["--fast"]}, "StartError"),
        ("cmd: exec app", {}, "running"),
        ('cmd: [/run.sh]\nfiles: {/run.sh: "#!/bin/sh\\nexec app\\n"}', {}, "running"),
        ('cmd: [/run.sh]\nfiles: {/run.sh: "#!/bin/bash\\nexec app\\n"}', {}, 255),
        # The pod runs once, so an unknown command is taken for a task such as a migration.
        ("format: 1", {"command": ["anything"]}, 0),
        ("format: 1", {}, "running"),
        ("user: web", {"securityContext": {"runAsNonRoot": True}}, "CreateContainerConfigError"),
    ],
)
def test_a_description_can_have_a_mistake(c, description, fields, outcome):
    c.add_image("mine", f"ports: [80]\nlogs: [serving]\n{description}")
    assert run(c, "mine", **fields) == outcome
    assert outcome != "running" or "serving" in c.kubectl("logs p")


def test_a_named_user_has_an_account_and_a_newer_format_is_refused(c):
    c.add_image("mine", "ports: [80]\nuser: web")
    run(c, "mine")
    assert c.kubectl("exec p -- id").startswith("uid=1000(web) gid=1000(web)")
    with pytest.raises(ValueError, match="only reads formats 1 to 3"):
        c.add_image("other", "future: 1\nformat: 4")


def test_the_tools_show_the_record(c):
    assert run(c, "postgres:17", args=["-c", "fsync=off"]) == 1
    assert "runs: docker-entrypoint.sh -c fsync=off" in str(c.diagnose("pod/p"))
    config = json.loads(c.shell("node-1", "crictl inspecti postgres:17"))["info"]["imageSpec"]
    assert config["config"]["Cmd"] == ["postgres"]
    c.terminal("docker pull nginx")
    config = json.loads(c.terminal("docker image inspect nginx"))[0]["Config"]
    assert (config["Entrypoint"], config["StopSignal"]) == (["/docker-entrypoint.sh"], "SIGQUIT")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "outcome", "cause"),
    [(None, "StartError", "no such file"), ("#!/bin/bash\n", 255, "exec /s/run: no such file")],
)
def test_a_saved_container_that_can_no_longer_start_exits(
    c, tmp_path, monkeypatch, text, outcome, cause
):
    def apply(data):
        c.apply({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "s"}, "data": data})

    apply({"run": "#!/bin/sh\nsleep 3600\n"})
    volume = {"name": "v", "configMap": {"name": "s", "defaultMode": 0o755}}
    fields = {**mount("/s"), "volumes": [volume], "command": ["/s/run"]}
    assert run(c, "busybox", **fields) == "running"
    apply({"run": text} if text else {"other": ""})
    c.run(120)
    c.save(tmp_path / "cluster.kubelab")
    # The script has to start again only because another version of the shell opens it.
    monkeypatch.setattr("kubelab.cluster.saving.scripts.COMPILER_VERSION", 0)
    opened = Cluster.open(tmp_path / "cluster.kubelab")
    opened.run(15)
    assert get_outcome(opened, "p") == outcome
    assert cause in opened.kubectl("describe pod p") + opened.kubectl("logs p")


@pytest.mark.parametrize(
    ("image", "command", "warns"),
    [
        ("python:3.12", ["python", "/s/app.py"], True),
        ("acme/tool", ["sh", "/s/run"], False),
        ("busybox", ["top"], False),
    ],
)
def test_only_a_stand_in_for_an_image_gets_the_warning(c, image, command, warns):
    container = {"command": command, "volumeMounts": [{"name": "v", "mountPath": "/s"}]}
    assert bool(explain_image(c.world, {"image": image, **container}, "")) == warns


@pytest.mark.slow
@pytest.mark.parametrize(
    "fields",
    mark_others(
        [
            {"args": ["nope"]},
            {"command": ["/app/start.sh"]},
            {"command": ["nginx"]},
            {"env": [{"name": "PATH", "value": "/opt/bin:$PATH"}]},
            {},
        ],
        "sweep",
        keep=2,
    ),
)
def test_a_hollow_node_has_the_outcome_of_a_full_one(c, fields):
    large, container = Cluster(nodes=300), {"name": "main", "image": "nginx", **fields}
    statuses = []
    for cluster in (c, large):
        spec = {"containers": [container]}
        cluster.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p"}, "spec": spec})
        cluster.run(25)
        status = cluster.get("pod", "p")["status"]["containerStatuses"][0]
        statuses.append((status["ready"], status["restartCount"] > 0))
    assert statuses[0] == statuses[1] == (not fields, bool(fields))


# The law. Each form has `command`, `args` and the path of a mount.
FORMS = [
    ((), (), ""),
    ((), ("echo", "hi"), ""),
    ((), ("nope",), ""),
    ((), ("--nope",), ""),
    (("echo",), (), ""),
    (("sh",), ("-c", "exit 3"), ""),
    (("bash",), ("-c", "exit 3"), ""),
    (("nope",), ("x",), ""),
    (("/app/nope",), (), ""),
    (("sh",), ("-c", "envsubst </dev/null"), ""),
    (("/bin/sh",), ("-c", "exit 3"), "/bin"),
    (("/bin/sh",), ("-c", "exit 3"), "/data"),
    ((), ("echo", "hi"), "/usr/local/bin"),
]
IMAGES = [
    *(name for name in known.OFFICIAL if name not in ("curl", "scratch", "wordpress")),
    *("curlimages/curl", "registry.k8s.io/pause:3.10", "nginx:1.16", "nginx:alpine"),
    *("python:3.12-slim", "node:22-alpine", "postgres:17-alpine", "php:8.3-apache"),
]
FIRST_IMAGES = ("nginx", "busybox")
# The entrypoints that give any argument to their program, and those that give it no option.
TAKES_ANY, TAKES_NONE = ("curl", "node", "bash"), ("nginx", "rabbitmq")


def predict(image, command, args, path):
    """Return the outcome that follows from the record, or None if a program decides it."""
    record, family = known.get_record(image), image.rpartition("/")[2].partition(":")[0]
    first, *rest = record.get_argv(command, args)
    folders = record.list_folders(first.rpartition("/")[2])
    if not folders or (path and (first.startswith(path) or folders[0] == path)):
        return "StartError"
    if "entrypoint" in first:
        if rest[0] == "nope" and family not in TAKES_ANY:
            return 127
        if rest[0] == "--nope" and family in TAKES_NONE:
            return 127
        first, *rest = rest
    if first == "echo" or (first in ("sh", "/bin/sh", "bash", "/bin/bash") and not rest):
        return 0
    if rest == ["-c", "exit 3"]:
        return 3
    if "envsubst </dev/null" in rest:
        return 0 if record.list_folders("envsubst") else 127
    is_server = first in catalog.SERVERS.get(family, ()) and family in ("nginx", "redis")
    return "running" if is_server and not args else None


def run_with_docker(c, image, command, args):
    options = f"--entrypoint {command[0]} " if command else ""
    c.terminal(f"docker pull {image}")
    output = c.terminal(f"docker run --name t {options}{image} {shlex.join(args)}")
    state = json.loads(c.terminal("docker inspect t"))[0]["State"]
    c.terminal("docker rm -f t")
    if "OCI runtime create failed" in output:
        return "StartError"
    return "running" if state["Running"] else state["ExitCode"]


@pytest.mark.slow
@pytest.mark.parametrize(
    "image",
    [
        pytest.param(name, marks=() if name in FIRST_IMAGES else pytest.mark.sweep)
        for name in IMAGES
    ],
)
def test_the_outcome_follows_from_the_record_wherever_an_image_runs(c, tmp_path, image):
    build(c, tmp_path, f"FROM {image}\n")
    for number, (command, args, path) in enumerate(FORMS):
        fields = {"command": list(command), "args": list(args), **(mount(path) if path else {})}
        create(c, f"stock-{number}", image, **fields)
        create(c, f"built-{number}", "app:1", **fields)
    c.run(40)
    for number, (command, args, path) in enumerate(FORMS):
        form, outcome = (command, args, path), get_outcome(c, f"stock-{number}")
        assert predict(image, *form) in (None, outcome), form
        assert get_outcome(c, f"built-{number}") == outcome, form
        # `docker run` has no volumes.
        assert path or run_with_docker(c, image, command, args) == outcome, form


def test_a_hollow_node_does_not_guess_a_program_that_a_variable_names():
    launcher = ProgramLauncher()
    assert launcher.is_simple_server("acme/app", ("/app", "--port=$(PORT)"), (), "")
    assert not launcher.is_simple_server("acme/app", ("$(PROGRAM)",), (), "")


class Echo(Server):
    def start(self, process):
        process.log(f"argv: {' '.join(process.argv)}.")


@pytest.mark.parametrize("args", [[], ["--port", "7000"], ["redis-server"], ["serve"]])
def test_an_image_class_replaces_a_well_known_image_with_its_entrypoint(c, args):
    c.add_image("redis", Echo)
    assert run(c, "redis", args=args) == "running"
    assert c.kubectl("logs p").strip() == f"argv: {' '.join(args)}."
