"""An unexpected exception in a built-in program ends that program, and nothing else."""

import importlib
from pathlib import Path

import pytest

from kubelab import Cluster, views
from kubelab.addons.ingress.nginx import MANIFEST
from kubelab.api.errors import ApiError
from kubelab.learn.packs.loading import parser
from kubelab.learn.packs.playing.feedback import list_goals
from kubelab.learn.packs.playing.stage import Stage
from kubelab.learn.packs.results.labels import load_labels
from kubelab.node.programs.shell.commands.table import COMMANDS
from kubelab.sim.interface.notices import Notices
from kubelab.sim.records import internal_errors
from kubelab.tools.kubectl.errors import KubectlError
from tests.explain.laws.attempts import read_ending
from tests.learn.grading.conftest import in_process as in_process
from tests.learn.grading.hand_ins import grade, write_files
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

FAULT = "is a fault of kubelab and not of the manifest"
PROGRAMS, RUNTIME = "kubelab.node.programs.", "kubelab.node.runtime."
REQUESTS = "while true; do wget -qO- -T1 web; sleep 3; done"
LOOKUPS = "while true; do nslookup web.default.svc.cluster.local; sleep 3; done"


def loop(script):
    return f"run app --image=busybox -- sh -c '{script}'"


# Where the exception is planted, and the command after which the pod `app` meets it.
PLANTS = {
    "command": ("uname", loop("sleep 2; uname || true; sleep 999")),
    "job": ("uname", loop("uname | cat; sleep 999")),
    "background": ("uname", loop("(sleep 2; uname) & sleep 999")),
    "selection": (f"{PROGRAMS}launcher:ProgramLauncher.select_program", "run app --image=redis"),
    "start": (f"{PROGRAMS}databases:Redis.start", "run app --image=redis"),
    "timer": (f"{PROGRAMS}python:SnippetProgram.timer", "run app --image=python -- python -c 1"),
    "called server": (f"{PROGRAMS}fileserver:FileServer.start", loop("httpd; sleep 999")),
    "response": (f"{PROGRAMS}shell.commands.netcommands:_finish_wget", loop(REQUESTS)),
    "new request": (f"{RUNTIME}pod_clients:PodClients._start_request", loop(REQUESTS)),
    "connection": (f"{RUNTIME}pod_clients:PodClients._connect", loop(REQUESTS)),
    "answer": (f"{RUNTIME}pod_clients:_build_dns_hops", loop(REQUESTS)),
    "lookup": ("kubelab.network.dns.resolver:Resolver.lookup", loop(LOOKUPS)),
    "DNS response": ("kubelab.network.dns.resolver:Resolver.answered", loop(LOOKUPS)),
}
# The same for a server, with the labels of its pod. The pod `app` is its client.
SERVERS = {
    "nginx": (f"{PROGRAMS}webserver:WebServer.request", "run=web", loop(REQUESTS)),
    "queue": (f"{RUNTIME}cri.ports:PortsMixin._enqueue_request", "run=web", loop(REQUESTS)),
    "CoreDNS": ("coredns:received", "k8s-app=kube-dns", loop(LOOKUPS)),
    "ingress": (
        "kubelab.addons.ingress.proxy:Proxy.accept_request",
        "app=ingress-nginx",
        loop(REQUESTS.replace("web", "ingress-nginx-controller.ingress-nginx")),
    ),
}


@pytest.fixture(scope="module")
def started():
    cluster = Cluster(nodes=1)
    cluster.kubectl("run web --image=nginx --port=80 --expose")
    cluster.kubectl("run box --image=busybox -- sleep 9999")
    cluster.settle()
    return cluster


@pytest.fixture
def c(started):
    return started.fork()


@pytest.fixture
def plant(monkeypatch, started):
    """Return a function that plants an exception, outside the strict mode of the tests."""
    monkeypatch.delenv(internal_errors.STRICT_VARIABLE)
    monkeypatch.setattr(internal_errors, "_notices", Notices())

    def plant_exception(place, kind=KeyError):
        def fail(*args, **kwargs):
            raise kind("planted")

        module, _, path = place.partition(":")
        if not path:
            monkeypatch.setitem(COMMANDS, place, fail)
        elif module == "coredns":
            parts = started.world.components
            server = next(parts[name] for name in parts if name.startswith("coredns"))
            monkeypatch.setattr(type(server), path, fail)
        else:
            owner, _, name = path.rpartition(".")
            holder = importlib.import_module(module)
            monkeypatch.setattr(getattr(holder, owner) if owner else holder, name, fail)

    return plant_exception


def require_usable(c, path):
    """Check that a cluster can still be told, forked, saved and opened."""
    assert all(c.tell(event) for event in c.trace[-1500:])
    c.fork().run(20)
    c.save(path)
    opened = Cluster.open(path)
    opened.run(45)
    assert opened.kubectl("exec box -- echo alive").strip() == "alive"
    return opened


@pytest.mark.parametrize("name", mark_others(PLANTS, "sweep", keep=["job"]))
def test_an_exception_ends_its_container(c, plant, name, tmp_path, capsys):
    place, command = PLANTS[name]
    plant(place)
    c.kubectl(command)
    ending = read_ending(c)
    assert FAULT in f"{ending.title}. {ending.why}"
    c.run(30)
    assert FAULT in capsys.readouterr().err
    log = "describe pod app" if name == "selection" else "logs app"
    assert "KeyError: 'planted'" in c.kubectl(log)
    diagnosis = c.diagnose("pod/app")
    assert FAULT in " ".join(diagnosis.reasons) and not diagnosis.notes
    assert FAULT in require_usable(c, tmp_path / "a.kubelab").diagnose("pod/app").text()


@pytest.mark.sweep
@pytest.mark.parametrize("name", SERVERS)
def test_an_exception_ends_the_server_and_not_its_client(c, plant, name, tmp_path):
    place, labels, command = SERVERS[name]
    if name == "ingress":
        c.apply(MANIFEST)
        c.run(60)
    plant(place)
    c.kubectl(command)
    read_ending(c)
    c.run(60)
    assert c.get("pod", "app")["status"]["containerStatuses"][0]["restartCount"] == 0
    names = c.kubectl(f"get pods -A -l {labels} --no-headers").split()
    assert FAULT in c.kubectl(f"logs -n {names[0]} {names[1]} --previous")
    for about in (f"pod/{names[0]}/{names[1]}", "pod/app", "service/web"):
        assert FAULT in c.diagnose(about).text()
    require_usable(c, tmp_path / "a.kubelab")


@pytest.mark.sweep
def test_an_exception_restarts_a_static_pod(plant, tmp_path):
    c = Cluster(nodes=1, control_plane="kubeadm")
    c.settle()
    plant("kubelab.control_plane.scheduler.backend.scheduling_queue:SchedulingQueue.pop")
    c.kubectl("run app --image=nginx")
    c.run(120)
    assert FAULT in c.diagnose("pod/app").text()
    c.save(tmp_path / "a.kubelab")
    Cluster.open(tmp_path / "a.kubelab").run(30)


@pytest.mark.parametrize(
    ("place", "command"),
    [
        ("uname", "sh -c 'uname 2>/dev/null; echo next'"),
        (f"{PROGRAMS}launcher:_resolve_exec", "true"),
        (PLANTS["called server"][0], "httpd -f"),
        (PLANTS["response"][0], "wget -qO- web"),
        (PLANTS["lookup"][0], "nslookup web"),
    ],
)
def test_an_exception_in_exec_ends_only_that_command(c, plant, place, command):
    plant(place)
    with pytest.raises(KubectlError, match=f"(?s){FAULT}.*exit code 70"):
        c.kubectl(f"exec box -- {command}")
    c.run(5)
    assert c.get("pod", "box")["status"]["containerStatuses"][0]["restartCount"] == 0


def test_a_request_and_a_command_on_a_node_say_whose_fault_it_is(c, plant):
    plant(PLANTS["lookup"][0])
    plant("uname")
    assert FAULT in c.curl("box", "http://web").error
    assert FAULT in c.shell("node-1", "(uname | cat); true")


@pytest.mark.parametrize("place", [PLANTS["DNS response"][0], SERVERS["nginx"][0]])
def test_the_views_of_a_request_that_a_fault_has_ended(c, plant, place):
    plant(place)
    with pytest.raises(KubectlError):
        c.kubectl("exec box -- wget -T2 -qO- web")
    for view in (views.dns, views.traffic):
        view(c.fork()).end()
    assert FAULT in read_ending(c).why


def test_a_packet_to_a_name_ends_its_sender_and_not_the_node(c, plant, monkeypatch):
    monkeypatch.setattr("kubelab.node.runtime.pod_clients.is_address", lambda text: True)
    with pytest.raises(KubectlError, match=FAULT):
        c.kubectl("exec box -- wget -qO- web")
    c.run(10)


def test_a_probe_says_whose_fault_it_is(c, plant):
    plant("uname")
    container = {"name": "a", "image": "nginx", "readinessProbe": {"exec": {"command": ["uname"]}}}
    spec = {"containers": [container]}
    c.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "app"}, "spec": spec})
    ending = read_ending(c)
    assert FAULT in f"{ending.title}. {ending.why}"


@pytest.mark.parametrize("name", ["command", "start", "lookup"])
def test_an_interrupt_still_interrupts(c, plant, name):
    plant(PLANTS[name][0], KeyboardInterrupt)
    with pytest.raises(KeyboardInterrupt):
        c.kubectl(PLANTS[name][1])
        c.run(20)


@pytest.mark.parametrize("name", ["command", "selection", "start", "response", "lookup"])
def test_the_boundary_hides_nothing_from_the_tests(c, plant, name, monkeypatch):
    plant(PLANTS[name][0])
    monkeypatch.setenv(internal_errors.STRICT_VARIABLE, "1")
    with pytest.raises(internal_errors.ProgramCrashed, match="planted"):
        c.kubectl(PLANTS[name][1])
        c.run(20)


def test_a_file_that_an_earlier_release_could_not_open():
    """0.13.0 saved this after a pod's `wget http://web:99999` and `nslookup` had raised."""
    c = Cluster.open(Path(__file__).with_name("raised_in_0_13.kubelab"))
    c.run(30)
    assert "Running" in c.kubectl("get pod port")
    assert "kubernetes.default.svc.cluster.local" in c.kubectl("logs lookup")


def test_an_error_outside_all_programs_does_not_cost_the_earlier_file(c, plant, tmp_path):
    path = c.save(tmp_path / "a.kubelab").path
    earlier = path.read_bytes()
    plant(f"{RUNTIME}cri.runtime_service:Runtime.add_secret")
    c.kubectl("create secret generic a --from-literal=a=b")
    with pytest.raises(KeyError, match="planted"):
        c.kubectl("create deployment app --image=redis")
        c.kubectl("set env deployment/app --from=secret/a")
        c.run(20)
    with pytest.raises(ValueError, match="was not written, because a fault of kubelab"):
        c.save(path)
    assert path.read_bytes() == earlier


def test_no_program_misses_the_api_server_in_an_opened_cluster(c, tmp_path):
    c.apply(MANIFEST)
    c.settle()
    c = Cluster.open(c.save(tmp_path / "a.kubelab").path)
    c.run(5)
    assert "Failed to watch" not in c.kubectl("logs -n kube-system -l k8s-app=kube-dns")
    assert "Failed to watch" not in c.kubectl("logs -n ingress-nginx -l app=ingress-nginx")


# Check and the grader.

TASK = """\
kind: Task
title: A pod
text: Start the pod `app`.
start: {nodes: 1, do: kubectl run box --image=busybox -- sleep 9999}
checks:
- %s
solution: kubectl run app --image=redis
"""
READY = '{that: app runs, kubectl: "get pod app -o jsonpath={..ready}", says: "true"}'
# This check passes if a command fails, as one for a NetworkPolicy does.
REFUSED = (
    """{that: it fails, kubectl: "exec box -- sh -c '(uname | cat); echo no'", matches: "no"}"""
)
POD = (
    "{apiVersion: v1, kind: Pod, metadata: {name: app}, spec: {containers: [{name: a, image: %s}]}}"
)


@pytest.mark.parametrize(("place", "check"), [(PLANTS["start"][0], READY), ("uname", REFUSED)])
def test_check_says_whose_fault_it_is(plant, tmp_path, place, check):
    write_files(tmp_path, {"task.yaml": TASK % check})
    stage = Stage(parser.parse_item(tmp_path / "task.yaml", "test/task"))
    stage.cluster.apply(POD % "redis")
    assert stage.run_checks()[0].holds
    plant(place)
    results = stage.run_checks()
    assert not results[0].holds
    assert FAULT in str(list_goals(stage.item, results, load_labels(tmp_path)))


@pytest.mark.native
@pytest.mark.usefixtures("in_process")
def test_only_a_mark_that_may_depend_on_the_fault_goes_to_review(plant, tmp_path):
    plant(PLANTS["start"][0])
    images = {"Ada": "redis", "Bob": "nginx", "Eve": "busybox"}
    write_files(tmp_path, {"week/pod.yaml": TASK % READY})
    files = {f"{name}.yaml": POD % image for name, image in images.items()}
    rows = grade(tmp_path, "week/pod.yaml", files)
    assert [rows[name]["week/pod"] for name in images] == ["", "1", "0"]


# The inputs that used to raise.


@pytest.mark.parametrize(
    ("image", "command", "message"),
    [
        ("busybox", "wget http://web:99999", "wget: bad port spec 'web:99999'"),
        ("debian", "wget web:x", "Bad port number"),
        ("nginx", "curl --resolve web:80:nope web", r"curl: \(49\)"),
    ],
)
def test_a_bad_address_is_the_tool_s_own_error(c, image, command, message):
    c.kubectl(f"run app --image={image} --command -- sleep 99")
    c.run(30)
    with pytest.raises(KubectlError, match=message):
        c.kubectl(f"exec app -- {command}")


@pytest.mark.parametrize("metadata", ["name:web", "[a]", "5", "{name: a, annotations: [x]}"])
def test_metadata_must_be_a_map(c, metadata):
    with pytest.raises(ApiError, match="must be a map"):
        c.apply(f"apiVersion: v1\nkind: Service\nmetadata:\n  {metadata}\n")
