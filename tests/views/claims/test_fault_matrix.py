"""Every fault, in every view, on four types of cluster, compared with the simulator's own state.

By default, each fault runs on one type of cluster. KUBELAB_EVERY=1 runs it on all four.
"""

import os
from contextlib import suppress
from functools import cache

import pytest

from kubelab import Cluster, views
from kubelab.cluster.faults import Faults
from kubelab.explain.records.outages import Outages
from kubelab.node.runtime.cri.api import RUNNING
from kubelab.sim.kernel import SECOND
from kubelab.sim.links import get_role
from kubelab.tools.kubectl.errors import KubectlError
from tests.explain.hold_checker import check_story
from tests.views.truth import find_problems

EVERY = bool(os.environ.get("KUBELAB_EVERY"))
CLUSTERS = {
    "default": {"nodes": 2},
    "kubeadm": {"nodes": 2, "control_plane": "kubeadm"},
    "ha": {"nodes": 2, "etcd": 3, "apiservers": 2, "schedulers": 2, "controller_managers": 2},
    "large": {"nodes": 51},
}
# A type of cluster, the calls to `c.faults`, and those that repair it. A type that ends with "!" is
# the only one that has the fault. NODE runs the pod `web`, and LEADER leads etcd.
FAULTS = [
    ("ha", "stop etcd-1", "start etcd-1"),
    ("kubeadm", "stop apiserver-1", "start apiserver-1"),
    ("ha", "stop controller-manager", "start controller-manager"),
    ("default", "stop scheduler", "start scheduler"),
    ("default", "stop kubelet/NODE; kill_container web web", "start kubelet/NODE"),
    ("default", "stop runtime/NODE", "start runtime/NODE"),
    ("default", "stop kube-proxy/NODE", "start kube-proxy/NODE"),
    ("default", "stop coredns", "start coredns"),
    ("default", "stop metrics-server", "start metrics-server"),
    ("default", "stop_node NODE", "start_node NODE"),
    ("default", "shutdown_node NODE", "start_node NODE"),
    ("large", "partition NODE", "heal"),
    ("ha", "partition LEADER", "heal"),
    ("default", "partition apiserver-1", "heal"),
    ("default", "partition controller-manager", "heal"),
    ("default", "set_latency apiserver-1 LEADER 0.2", "set_latency apiserver-1 LEADER 0.001"),
    ("default", "kill_container web POD", ""),
    ("default", "fill_disk NODE", "free_disk NODE"),
    ("default", "take_pids NODE", "free_pids NODE"),
    ("default", "slow_disk LEADER 0.2", "slow_disk LEADER 0"),
    ("kubeadm!", "expire apiserver", ""),
    ("kubeadm!", "stop_node control-plane", "start_node control-plane"),
    ("ha!", "stop etcd-2; stop etcd-3", "start etcd-2"),
    ("ha!", "drop etcd-1 etcd-2 1.0; set_clock etcd-3 2.0; time_out etcd-2", "heal"),
]
VIEWS = [
    ("architecture",), ("cluster",), ("dashboard",), ("controllers",), ("owners",), ("timeline",),
    ("kubelet",), ("kubelet", "web"), ("scheduler",), ("etcd",), ("raft",), ("load",),
    ("dns", "web"), ("traffic", "client", "http://web/"), ("api_server",),
]  # fmt: skip
# These draw the components and pods of the moment shown. Others may draw an earlier request.
LIVE_VIEWS = ("architecture", "cluster", "dashboard", "kubelet", "raft")


@cache
def build_cluster(kind):
    c = Cluster(**CLUSTERS[kind])
    c.settle()
    c.kubectl("run web --image=nginx --port=80 --expose")
    c.kubectl("run client --image=busybox -- sleep 99999")
    c.kubectl("create deployment shop --image=nginx --replicas=2")
    c.run(12)
    assert c.curl("client", "http://web/").status == 200
    return c


def get_event_type(event):
    return get_role(event.target), event.verb, event.detail.get("code"), "error" in event.detail


@cache
def list_ordinary_events(kind):
    return {get_event_type(event): event.id for event in build_cluster(kind).trace}


def list_members(c):
    return [c.world.components[name] for name in c.world.components if name.startswith("etcd-")]


def inject(c, calls):
    for verb, *words in (call.split() for call in calls.split(";") if call):
        args = [float(word) if word[0].isdigit() else word for word in words]
        getattr(c.faults, verb)(*([args] if verb == "partition" else args))


def read_truth(c):
    """Return whether each component is stopped, and whether each pod on a real node runs."""
    parts = dict(c.world.components.peek_items())
    runs = {}
    for pod in c.moment().list("Pod", "default"):
        name, node = f"default/{pod['metadata']['name']}", pod["spec"].get("nodeName")
        if runtime := parts.get(f"runtime/{node}"):
            has_process = any(
                one.pod == name and one.status.state == RUNNING
                for one in runtime.containers.values()
            )
            runs[name] = has_process and not parts[f"kernel/{node}"].stopped
    return {name: part.stopped for name, part in parts.items()}, runs


def find_false_claims(name, view, truth):
    stopped, runs = truth
    state = view.state()
    picture, trace = state["picture"], view.cluster.trace
    yield from find_problems(view.cluster, picture, view.cursor.event)
    for piece in picture.pieces if name in LIVE_VIEWS else ():
        if piece.state == "degraded":
            replicas = [one for one in stopped if get_role(one) == get_role(piece.name)]
            if {stopped[one] for one in replicas} != {True, False}:
                yield f"{piece.name} is not partly stopped"
        elif piece.kind == "component" and piece.name in stopped:
            is_crossed_out = piece.state in ("stopped", "failed", "unknown")
            if is_crossed_out != stopped[piece.name] and not piece.key.startswith("pod/"):
                yield f"{piece.name} is drawn as {piece.state!r}"
            if stopped[piece.name] and (piece.acts or piece.state in ("ready", "unreported")):
                yield f"{piece.name} is stopped, but is drawn at work"
        # Rows in etcd and in the API server rightly show what is stored.
        if piece.key.partition("/")[0] in ("pod", "po") and piece.name in runs:
            if (piece.state in ("ready", "unreported")) != runs[piece.name]:
                if piece.state != "working" or not runs[piece.name]:
                    yield f"{piece.name} is drawn as {piece.state}"
    if name == "architecture" and view.cursor.event == len(trace):
        yield from find_false_leaders(view.cluster, view.frame, picture)


def find_false_leaders(c, frame, picture):
    for piece in picture.pieces:
        if piece.state == "leader":
            part = c.world.components[piece.name]
            if not (part.raft.role == "leader" if piece.name.startswith("etcd") else part.leading):
                yield f"{piece.name} is not a leader"
    for member in list_members(c):
        if member.name in frame["no_quorum"] and member.raft.leader:
            yield f"{member.name} has a quorum"


def open_views(c):
    return [(name, getattr(views, name)(c, *args)) for name, *args in VIEWS]


def check_views(c, truth, context):
    problems = [
        f"{context}, {name}: {problem}"
        for name, view in open_views(c)
        for problem in find_false_claims(name, view, truth)
    ]
    assert not problems, "\n".join(problems)


def draw_events(c, numbers):
    """Draw events in every view or, by default, each event in one view."""
    for at, (_, view) in enumerate(open_views(c)):
        view.pinned = True
        for number in sorted(numbers)[slice(None) if EVERY else slice(at, None, len(VIEWS))]:
            assert view.jump(number).state()["picture"].pieces


def check_countdown(c):
    """Advance two seconds, which a countdown must follow."""
    before, start = views.architecture(c).frame.get("waits", ()), c.world.now
    c.run(2)
    for old, new in zip(before, views.architecture(c).frame.get("waits", ()), strict=False):
        if old["left"] > 2 and (old["holder"], old["label"]) == (new["holder"], new["label"]):
            assert old["left"] - new["left"] == pytest.approx(
                (c.world.now - start) / SECOND, abs=0.5
            )


def test_every_fault_and_view_is_listed():
    calls = ";".join(part for _, *parts in FAULTS for part in parts if part).split(";")
    offered = {name for cls in Faults.__mro__ for name in vars(cls) if name[0] != "_"}
    assert {getattr(Faults, name).__name__ for name in offered} == {
        call.split()[0] for call in calls
    }
    exports = {"chart", "series", "story", "export", "sheet", "save_animation", "save_frame"}
    exports |= {"plot", "draw_graph"}
    assert set(views.__all__) - exports == {"terminal", "side_by_side", *(one[0] for one in VIEWS)}


@pytest.mark.slow
@pytest.mark.parametrize("kind", CLUSTERS if EVERY else ["default"])
def test_every_type_of_ordinary_event_can_be_drawn(kind):
    known = () if kind == "default" else list_ordinary_events("default")
    numbers = [number for one, number in list_ordinary_events(kind).items() if one not in known]
    draw_events(build_cluster(kind).fork(), numbers)


@pytest.mark.sweep
@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "fault", "repair"),
    [
        pytest.param(kind, fault, repair, id=f"{kind}: {fault}")
        for usual, fault, repair in FAULTS
        for kind in (CLUSTERS if EVERY and usual in CLUSTERS else [usual.rstrip("!")])
    ],
)
def test_views_are_true_during_and_after_a_fault(kind, fault, repair):
    c = build_cluster(kind).fork()
    node = c.get("pod/web")["spec"]["nodeName"]
    leader = next((one.name for one in list_members(c)[1:] if one.raft.role == "leader"), "etcd-1")
    is_on_node = "NODE" in fault
    fault, repair = (one.replace("NODE", node).replace("LEADER", leader) for one in (fault, repair))
    start = len(c.trace)
    inject(c, fault)
    c.run(5)
    settled, revision = len(c.trace), c.revision
    check_countdown(c)
    with suppress(KubectlError):
        c.kubectl("scale deployment shop --replicas=3")
    # A silent node is only noticed after 50 seconds.
    c.run(55 if is_on_node else 20)
    check_countdown(c)
    truth, broken = read_truth(c), len(c.trace)
    check_views(c, truth, "broken")
    assert views.side_by_side(build_cluster(kind).fork(), c).state()["picture"].pieces

    view, outages = views.architecture(c), Outages(c, broken)
    can_write = any(outages.has_quorum(one) for one in outages.servers if not truth[0][one])
    assert can_write == (c.revision > revision) == (view.frame["last_write"]["value"] > revision)
    # A runtime's containers outlive it.
    idle = {
        one for one in Outages(c, settled).stopped & outages.stopped if get_role(one) != "runtime"
    }
    for step in (c.trace[number - 1] for number in view.stops.ids if number > settled):
        assert step.target not in idle, c.tell(step)

    inject(c, repair)
    c.run(20)
    check_views(c, read_truth(c), "repaired")
    check_story(c, start)
    assert not list(find_false_claims("architecture", view.jump(broken), truth))
    events = {get_event_type(event): event.id for event in c.trace[start:]}
    draw_events(
        c, [number for one, number in events.items() if one not in list_ordinary_events(kind)]
    )
