"""The pure functions that compute a pod's phase, conditions, QoS class and next actions."""

from __future__ import annotations

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from kubelab.api.objects import freeze
from kubelab.node.kubelet.pod import container_actions
from kubelab.node.kubelet.status import phase
from kubelab.node.kubelet.status.container_status import ContainerSummary
from kubelab.node.runtime.cri.api import CREATED, EXITED, RUNNING, ContainerStatus
from kubelab.sim.fork import copy
from tests.node.kubelet.stub import Lab


def row(
    state: str, code: int = 0, last: int | None = None, *, sidecar: bool = False, name: str = "c"
) -> ContainerSummary:
    """Return a container status. A running container is also started and ready."""
    up = state == "running"
    return ContainerSummary(name, sidecar, state, code, last, up, up, {})


def init(*args: Any, **more: Any) -> ContainerSummary:
    """Return the status of an init container."""
    return row(*args, **more, name="i")


def phase_of(
    policy: str,
    regular: list[ContainerSummary],
    initial: list[ContainerSummary],
    *,
    over: bool = False,
) -> str:
    """Return the phase of a pod with these containers."""
    sidecar = {"restartPolicy": "Always"} if initial and initial[0].sidecar else {}
    spec = {
        "restartPolicy": policy,
        "containers": [{"name": "c"}],
        "initContainers": [{"name": "i", **sidecar}],
    }
    begun = any(not item.new for item in regular)
    return phase.get_phase(freeze({"spec": spec}), regular, initial, begun=begun, over=over)


@pytest.mark.parametrize(
    ("policy", "regular", "initial", "wanted"),
    [
        ("Always", [row("waiting")], [], "Pending"),
        ("Always", [row("running"), row("waiting")], [], "Pending"),
        ("Always", [row("running"), row("waiting", last=1)], [], "Running"),
        ("Always", [row("waiting", last=1)], [], "Running"),
        ("Always", [row("terminated", 0)], [], "Running"),
        ("OnFailure", [row("terminated", 0)], [], "Succeeded"),
        ("OnFailure", [row("terminated", 1)], [], "Running"),
        ("Never", [row("terminated", 1), row("terminated", 0)], [], "Failed"),
        ("Never", [row("terminated", 1), row("running")], [], "Running"),
        ("Always", [row("waiting")], [init("running")], "Pending"),
        ("Always", [row("waiting")], [init("waiting", last=1)], "Pending"),
        ("Never", [row("waiting")], [init("terminated", 1)], "Failed"),
        ("Always", [row("running")], [init("terminated", 0)], "Running"),
        ("Always", [row("running")], [init("running", sidecar=True)], "Running"),
        # After the sandbox is recreated, the init containers run again first.
        ("Always", [row("terminated", 255)], [init("running")], "Pending"),
        ("Never", [row("terminated", 0)], [init("running", sidecar=True)], "Running"),
    ],
)
def test_phase_follows_container_states_and_restart_policy(
    policy: str, regular: list[ContainerSummary], initial: list[ContainerSummary], wanted: str
) -> None:
    assert phase_of(policy, regular, initial) == wanted


@pytest.mark.parametrize(
    ("regular", "initial", "wanted"),
    [
        ([row("terminated", 0)], [], "Succeeded"),
        ([row("terminated", 137)], [], "Failed"),
        ([row("waiting", last=0)], [], "Failed"),
        ([row("waiting")], [init("terminated", 0)], "Failed"),
    ],
)
def test_terminated_pod_succeeds_only_if_every_container_exited_with_zero(
    regular: list[ContainerSummary], initial: list[ContainerSummary], wanted: str
) -> None:
    assert phase_of("Always", regular, initial, over=True) == wanted


def record(name: str, state: str, code: int, sandbox: str = "s") -> ContainerStatus:
    """Return a container as the runtime records it."""
    return ContainerStatus(
        name,
        sandbox,
        "uid",
        name,
        0,
        "i",
        "i",
        state,
        1,
        1 if state != CREATED else 0,
        2 if state == EXITED else 0,
        code,
    )


STATES = st.one_of(
    st.none(),
    st.tuples(st.sampled_from([RUNNING, CREATED]), st.just(0)),
    st.tuples(st.just(EXITED), st.sampled_from([0, 1])),
)


@given(
    policy=st.sampled_from(["Always", "OnFailure", "Never"]),
    inits=st.lists(st.tuples(STATES, st.booleans()), max_size=3),
    regulars=st.lists(STATES, min_size=1, max_size=3),
)
def test_planned_actions_respect_init_order_and_never_start_twice(
    policy: str, inits: Any, regulars: Any
) -> None:
    init_specs = [
        {"name": f"i{n}", **({"restartPolicy": "Always"} if sidecar else {})}
        for n, (_, sidecar) in enumerate(inits)
    ]
    specs = [{"name": f"c{n}"} for n in range(len(regulars))]
    pod = freeze(
        {"spec": {"restartPolicy": policy, "initContainers": init_specs, "containers": specs}}
    )
    newest = {
        spec["name"]: record(spec["name"], *state)
        for spec, state in [
            *zip(init_specs, [state for state, _ in inits], strict=True),
            *zip(specs, regulars, strict=True),
        ]
        if state is not None
    }
    started = {name: item.state == RUNNING for name, item in newest.items()}
    state = container_actions.PodState(pod, newest, "s", started, {}, {})
    action = container_actions.next_action(state)
    if action is None:
        return
    assert action.kind == container_actions.START
    held = newest.get(action.name)
    assert held is None or held.state != RUNNING
    if policy == "Never" and held is not None and held.state == EXITED:
        assert action.name.startswith("i") and init_specs[int(action.name[1:])].get("restartPolicy")
    begun = any(name.startswith("c") for name in newest)
    if action.name.startswith("c") and not begun:
        for n, (init, sidecar) in enumerate(inits):
            wanted = (RUNNING, 0) if sidecar else (EXITED, 0)
            assert init == wanted or not (sidecar or n == len(inits) - 1), f"i{n} is not done"


def test_pod_is_ready_only_when_its_readiness_gates_are_true() -> None:
    lab = Lab()
    path = lab.pod({"name": "app", "image": "nginx:1"}, readinessGates=[{"conditionType": "x/y"}])
    lab.run(5)
    ready = {item["type"]: item for item in lab.status()["conditions"]}
    assert ready["ContainersReady"]["status"] == "True"
    assert ready["Ready"]["reason"] == "ReadinessGatesNotReady"
    assert ready["Ready"]["message"] == (
        'corresponding condition of pod readiness gate "x/y" does not exist.'
    )
    pod = lab.api.objects[path]
    rows = [*pod["status"]["conditions"], {"type": "x/y", "status": "True"}]
    lab.api.put(path, freeze({**pod, "status": {**pod["status"], "conditions": rows}}))
    lab.run(1)
    assert [item["status"] for item in lab.status()["conditions"] if item["type"] == "Ready"] == [
        "True"
    ]


def test_fork_at_any_point_of_a_pod_lifecycle_continues_identically() -> None:
    lab = Lab()
    probe = {"httpGet": {"path": "/healthz", "port": 8080}, "periodSeconds": 3}
    env = [{"name": "FAIL_AFTER", "value": "5"}]
    lab.pod({"name": "app", "image": "kubelab/http:1", "env": env, "livenessProbe": probe})
    for _ in range(12):
        lab.run(3)
        twin = copy(lab.world)
        other = Lab.__new__(Lab)
        other.world = twin
        other.run(40)
        lab_copy = Lab.__new__(Lab)
        lab_copy.world = copy(lab.world)
        lab_copy.run(40)
        assert list(other.world.trace) == list(lab_copy.world.trace)
    lab.run(4)
    assert len(lab.happened("Killing")) > 1
