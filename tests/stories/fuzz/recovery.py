"""Properties that hold for random fault scenarios on every kind of cluster.

    recovers    After all faults end, workloads are ready, taints are gone, and Services and DNS
                answer from every node.
    skipping    Skipping time gives the same state as playing every event, after every step.
    hollow      A large cluster ends in the same state as one whose nodes are all simulated.
    saving      A cluster that is saved and opened during its faults loses nothing, and recovers.

The seed modulo four selects the kind of cluster. Run a range of seeds, or replay a single one with
its steps and traceback:

    python -m tests.stories.fuzz.recovery recovers 0 1000
    python -m tests.stories.fuzz.recovery recovers 17
"""

from __future__ import annotations

import argparse
import sys
from collections import Counter
from collections.abc import Iterator
from typing import Any

from kubelab import Cluster
from kubelab.api.objects import get, key_of, labels_of, name_of
from kubelab.node.kubelet.volume import contents
from kubelab.sim.running import time_skip
from tests.stories.fuzz.saving import check_round_trip, list_stopped
from tests.stories.fuzz.scenarios import Scenario, generate_steps, kind_of
from tests.stories.fuzz.world import is_over, is_ready

# Longer than the node monitor grace period, so that a fault that is still unnoticed shows.
FIRST_CHECK_SECONDS = 60
CHECK_SECONDS = 30
# Covers the longest crash loop back-off twice, and a scale-up after it.
TIMEOUT_SECONDS = 900
# Taints that a healthy node may have.
EXPECTED_TAINTS = ("node-role.kubernetes.io/control-plane", "DeletionCandidateOfClusterAutoscaler")


def mounted_mode(cluster: Cluster, pod: Any) -> str | None:
    """Read the mounted ConfigMap from the node's disk, without advancing the simulation."""
    runtime = cluster.world.components.get(f"runtime/{pod['spec'].get('nodeName')}")
    path = contents.get_host_path(pod, pod["spec"]["volumes"][0])
    return runtime and runtime.disk.text(f"{path}/mode")


def state_problems(scenario: Scenario) -> Iterator[str]:
    cluster, moment = scenario.cluster, scenario.cluster.moment()
    nodes = moment.list("Node")
    if sorted(map(name_of, nodes)) != sorted(cluster.machines):
        yield f"the nodes {[*map(name_of, nodes)]} are not the machines {cluster.machines}"
    for node in nodes:
        if conditions_of(node).get("Ready") != "True":
            yield f"{name_of(node)} is not ready"
        if taints := [key for key, _ in taints_of(node) if key not in EXPECTED_TAINTS]:
            yield f"{name_of(node)} has the taints {taints}"
    pods = moment.list("Pod")
    for pod in pods:
        # Pods that a graceful node shutdown terminated stay until they are garbage collected.
        if not is_ready(pod) and (not is_over(pod) or "deletionTimestamp" in pod["metadata"]):
            yield f"{key_of(pod)} on {pod['spec'].get('nodeName')} is not ready"
    ready = [pod for pod in pods if is_ready(pod)]
    counts = Counter(labels_of(pod).get("app") for pod in ready)
    for app, expected in {"web": scenario.replicas, "db": 1, "client": len(nodes)}.items():
        if counts[app] != expected:
            yield f"{app} has {counts[app]} ready pods instead of {expected}"
    web = [pod for pod in ready if labels_of(pod).get("app") == "web"]
    if {pod["spec"]["containers"][0]["image"] for pod in web} != {f"nginx:1.{scenario.version}"}:
        yield "the rollout of web is not complete"
    if ready_endpoints(cluster) != sorted(pod["status"]["podIP"] for pod in web):
        yield "the endpoints of web are not its ready pods"
    for pod in ready:
        if name_of(pod) == "db-0" and mounted_mode(cluster, pod) != scenario.mode:
            yield "the ConfigMap that db-0 mounts is stale"
    for name, component in cluster.world.components.peek_items():
        if component.stopped:
            yield f"{name} is stopped"


def traffic_problems(cluster: Cluster) -> Iterator[str]:
    """Request the Service by name from every node, and each of its endpoints directly."""
    pods = cluster.moment().list("Pod", "default", {"app": "client"})
    clients = [pod for pod in pods if is_ready(pod)]
    requests = [(client, "web") for client in clients]
    requests += [(clients[0], address) for address in ready_endpoints(cluster)]
    for client, host in requests:
        response = cluster.curl(name_of(client), f"http://{host}/")
        if response.status != 200:
            yield f"http://{host}/ from {client['spec']['nodeName']}: {response.error}"


def ready_endpoints(cluster: Cluster) -> list[str]:
    selector = {"kubernetes.io/service-name": "web"}
    return sorted(
        endpoint["addresses"][0]
        for endpoint_slice in cluster.moment().list("EndpointSlice", "default", selector)
        for endpoint in endpoint_slice.get("endpoints") or ()
        if endpoint["conditions"]["ready"]
    )


def conditions_of(obj: Any) -> dict[str, str]:
    return {row["type"]: row["status"] for row in get(obj, "status", "conditions", default=())}


def taints_of(node: Any) -> list[tuple[str, str]]:
    return sorted((row["key"], row["effect"]) for row in get(node, "spec", "taints", default=()))


def restarts_of(pod: Any) -> list[int]:
    return [row["restartCount"] for row in get(pod, "status", "containerStatuses", default=())]


def wait_for_convergence(scenario: Scenario) -> None:
    cluster = scenario.cluster
    scenario.run(FIRST_CHECK_SECONDS)
    for _ in range(TIMEOUT_SECONDS // CHECK_SECONDS):
        problem = next(state_problems(scenario), None) or next(traffic_problems(cluster), None)
        if problem is None:
            break
        scenario.run(CHECK_SECONDS)
    assert problem is None, problem


def play_and_converge(scenario: Scenario) -> None:
    first_event = len(scenario.cluster.trace)
    for step in scenario.steps:
        scenario.play(step)
    scenario.recover()
    wait_for_convergence(scenario)
    # The API server turns an exception in a handler into a 500 response.
    events = scenario.cluster.trace[first_event:]
    panics = [event.detail["panic"] for event in events if "panic" in event.detail]
    assert not panics, panics[0]


def node_states(cluster: Cluster) -> dict[str, Any]:
    return {
        name_of(node): (conditions_of(node), taints_of(node))
        for node in cluster.moment().list("Node")
    }


def exact_state(cluster: Cluster) -> dict[str, Any]:
    """Describe a cluster in detail, except for heartbeat times and resourceVersions."""
    moment, state = cluster.moment(), node_states(cluster)
    for pod in moment.list("Pod"):
        status = pod["status"]
        placement = (pod["spec"].get("nodeName"), status.get("podIP"), status.get("phase"))
        state[key_of(pod)] = (*placement, conditions_of(pod), restarts_of(pod))
        if name_of(pod) == "db-0":
            state["mounted ConfigMap"] = mounted_mode(cluster, pod)
    for lease in moment.list("Lease", "kube-system"):
        state[key_of(lease)] = lease["spec"].get("holderIdentity")
    state["endpoints"] = ready_endpoints(cluster)
    return state


def summarized_state(cluster: Cluster) -> dict[str, Any]:
    """Describe a cluster without the generated names and the scheduler's random choices."""
    state = node_states(cluster)
    pods: Counter[Any] = Counter()
    for pod in cluster.moment().list("Pod"):
        if labels_of(pod).get("app") == "client":
            state[f"client on {pod['spec']['nodeName']}"] = conditions_of(pod)
        elif not is_over(pod):
            image = pod["spec"]["containers"][0]["image"]
            pods[image, tuple(sorted(conditions_of(pod).items()))] += 1
    return {**state, "pods": pods, "endpoints": len(ready_endpoints(cluster))}


def assert_same(expected: dict[str, Any], actual: dict[str, Any], when: str) -> None:
    for key in {**expected, **actual}:
        assert actual.get(key) == expected.get(key), (
            f"{when}, {key} is {actual.get(key)} instead of {expected.get(key)}"
        )


def check_recovers(seed: int) -> None:
    scenario = Scenario(seed)
    if seed // 4 % 2:
        # Practice and the exercises skip time in every run.
        time_skip.enable_always_skip(scenario.cluster.world)
    play_and_converge(scenario)


def check_skipping(seed: int) -> None:
    played, skipped = Scenario(seed, quick=False), Scenario(seed, quick=True)
    if seed // 4 % 2:
        time_skip.enable_always_skip(skipped.cluster.world)

    def compare(when: str) -> None:
        assert_same(exact_state(played.cluster), exact_state(skipped.cluster), when)

    # The first phase has no faults, because time is only skipped in a healthy cluster.
    for scenario in (played, skipped):
        scenario.run(90)
        scenario.configure(seed)
        scenario.run(130)
    compare("before the first step")
    for number, step in enumerate(played.steps):
        for scenario in (played, skipped):
            scenario.play(step)
        compare(f"after step {number}")
    for scenario in (played, skipped):
        scenario.recover()
        scenario.run(200)
    compare("at the end")
    # The probes of static pods come every second, which leaves no gap for a plain quick run.
    if "systemd/control-plane" not in skipped.cluster.world.components:
        assert skipped.cluster.world.components["clock"].turns, "no time was skipped"


def check_hollow(seed: int) -> None:
    # Map every seed to one of a large cluster.
    full, large = (Scenario(seed * 4 + 2, hollow=hollow) for hollow in (False, True))
    for scenario in (full, large):
        play_and_converge(scenario)
    assert_same(summarized_state(full.cluster), summarized_state(large.cluster), "at the end")


def check_saving(seed: int) -> None:
    scenario = Scenario(seed)
    for number, step in enumerate(scenario.steps):
        scenario.play(step)
        if number in (seed % 5, len(scenario.steps) - 1):
            later = scenario.cluster.fork()
            later.run(1.5)
            is_quiet = step.pause > 3 and exact_state(later) == exact_state(scenario.cluster)
            # A graceful shutdown can end while the cluster is being opened.
            is_quiet &= list_stopped(later) == list_stopped(scenario.cluster)
            scenario.cluster = check_round_trip(scenario.cluster, is_quiet=is_quiet)
    scenario.steps = []
    play_and_converge(scenario)


PROPERTIES = {
    "saving": check_saving,
    "recovers": check_recovers,
    "skipping": check_skipping,
    "hollow": check_hollow,
}


def replay_command(name: str, seed: int) -> str:
    return f"python -m tests.stories.fuzz.recovery {name} {seed}"


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.stories.fuzz.recovery")
    parser.add_argument("property", choices=PROPERTIES)
    parser.add_argument("first", type=int, help="the first seed")
    parser.add_argument("stop", type=int, nargs="?", help="stop before this seed")
    args = parser.parse_args(argv)
    check = PROPERTIES[args.property]
    if args.stop is None:
        seed = args.first * 4 + 2 if check is check_hollow else args.first
        print(kind_of(seed), *generate_steps(seed), sep="\n")
        check(args.first)
        return 0
    failures = 0
    for count, seed in enumerate(range(args.first, args.stop), 1):
        try:
            check(seed)
        except Exception as error:
            failures += 1
            reason = f"{type(error).__name__}: {error}".partition("\n")[0]
            print(f"{replay_command(args.property, seed)}  # {reason}", flush=True)
        if count % 20 == 0 or seed == args.stop - 1:
            print(f"# {count} scenarios, {failures} failed", flush=True)
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
