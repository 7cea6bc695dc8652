"""The stages of the kubelet lab. The runtime's records and the probe results are the truth."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from kubelab.api.objects import Obj, get, name_of, uid_of
from kubelab.cluster import Cluster
from kubelab.diy.cluster_trial import ClusterTrial, draw_steps
from kubelab.diy.hosting import SwapClass
from kubelab.diy.lab import Lab
from kubelab.diy.labs.kubelet.host import Kubelet, KubeletHost
from kubelab.diy.labs.manifests import PODS, SLEEPER, build_pod, create_bare_cluster
from kubelab.diy.search import Belief, Stage, Step, Violation
from kubelab.kubelet import kubelet as built_in
from kubelab.kubelet.pod.container_actions import should_restart
from kubelab.runtime.cri.api import EXITED, RUNNING, ContainerStatus
from kubelab.sim.kernel import SECOND, Event

RUNTIME = "runtime/node-1"
MISSING_IMAGE = "busybox:missing"
KINDS = ("readiness", "liveness")
PROBE_SECONDS = 2
# How late a restart may be. This leaves time for the next call to `sync_pod` and for the runtime.
RESTART_SLACK_SECONDS = 3
# How soon a kubelet must act on a probe's result. This leaves time for one more call to `sync_pod`.
PROBE_SLACK_SECONDS = 1.5


def _build_script(script: str, name: str = "app") -> dict[str, Any]:
    return {"name": name, "image": "busybox", "command": ["sh", "-c", script]}


def _build_probe(kind: str) -> dict[str, Any]:
    command = ["test", "!", "-e", f"/tmp/fail-{kind}"]
    return {"exec": {"command": command}, "periodSeconds": PROBE_SECONDS}


PROBED = {
    **SLEEPER,
    "readinessProbe": {**_build_probe("readiness"), "initialDelaySeconds": 3},
    "livenessProbe": _build_probe("liveness"),
}
IMPATIENT = {**SLEEPER, "livenessProbe": {**_build_probe("liveness"), "failureThreshold": 2}}
HELPER = {**SLEEPER, "name": "helper"}
SUCCEEDS, FAILS = _build_script("sleep 2"), _build_script("sleep 2; exit 2")
# The pods that a story can create: their restart policy, containers and description.
WORKLOADS: dict[str, tuple[str, list[dict[str, Any]], str]] = {
    "server": ("Always", [SLEEPER, HELPER], "has two containers"),
    "stuck": (
        "Always",
        [SLEEPER, {**HELPER, "image": MISSING_IMAGE}],
        "has two containers, one of them with an image that cannot be pulled",
    ),
    "task": ("Never", [SUCCEEDS], "exits with code 0"),
    "broken-task": ("Never", [FAILS], "exits with code 2"),
    "pair": (
        "Never",
        [FAILS, _build_script("sleep 6", "helper")],
        "has one container that fails early and one that succeeds later",
    ),
    "job": ("OnFailure", [SUCCEEDS], "exits with code 0"),
    "broken-job": ("OnFailure", [FAILS], "exits with code 2"),
    "quitter": ("Always", [SUCCEEDS], "exits with code 0"),
    "web": ("Always", [PROBED], "has a readiness probe and a liveness probe"),
    "api": (
        "Always",
        [HELPER, IMPATIENT],
        "has a helper without probes, and an app whose liveness probe has a failureThreshold of 2",
    ),
}


def compute_backoff(restarts: int) -> int:
    """Return how long a container that has been restarted this often must wait after it exits."""
    return int(min(10 * 2 ** (restarts - 1), 300)) if restarts else 0


def describe_backoff(restarts: int) -> str:
    if not restarts:
        return "the first restart must be immediate"
    return f"restart number {restarts + 1} must wait {compute_backoff(restarts)} s"


def describe_failures(spec: Obj, kind: str) -> str:
    """Return a clause that says why a probe does not count as failed."""
    if threshold := get(spec, f"{kind}Probe", "failureThreshold"):
        return f"it had not failed {threshold} {kind} probes in a row"
    return f"it has no {kind} probe"


def iterate_containers(cluster: Cluster, pod: Obj) -> Iterator[tuple[Obj, list[ContainerStatus]]]:
    """Yield each container's spec with its records in the runtime, oldest first."""
    records = cluster.world.components[RUNTIME].list_container_statuses(uid_of(pod))
    for spec in pod["spec"]["containers"]:
        started = (record for record in records if record.state in (RUNNING, EXITED))
        yield spec, [record for record in started if record.name == spec["name"]]


def compute_phase(cluster: Cluster, pod: Obj) -> str:
    codes = []
    for spec, records in iterate_containers(cluster, pod):
        if not records:
            return "Pending"
        last = records[-1]
        is_alive = last.state == RUNNING or should_restart(pod, spec, last.exit_code)
        codes.append(None if is_alive else last.exit_code)
    return "Running" if None in codes else "Failed" if any(codes) else "Succeeded"


def find_status(pod: Obj, name: str) -> Obj:
    rows = get(pod, "status", "containerStatuses", default=())
    return next((row for row in rows if row["name"] == name), Obj())


class KubeletTrial(ClusterTrial):
    """Starts with one empty node."""

    lab, noun = "kubelet", "your kubelet"
    headings = ("What your kubelet reported", "What was true on the node")
    warm_up_seconds = 1.0
    goal_seconds = 30.0

    @staticmethod
    def create_cluster() -> Cluster:
        cluster = create_bare_cluster(1)
        # This pod leaves its image on the node, so that the stories need not wait for a pull.
        cluster.apply(build_pod("puller", containers=[SUCCEEDS], restartPolicy="Never"))
        cluster.run_until("pod/puller jsonpath={.status.phase}=Succeeded")
        cluster.delete("pod/puller")
        return cluster

    def __init__(self, base: Cluster) -> None:
        super().__init__(base)
        self.created: dict[str, None] = {}
        # By container ID: the probe failures in a row, and the conclusions that they justify.
        self.failures: dict[tuple[str, str], int] = {}
        self.passes_readiness: dict[str, bool] = {}
        self.unhealthy: dict[str, None] = {}
        # When the conclusion of each probe last changed, and what the kubelet has done about it.
        self.concluded_at: dict[tuple[str, str], float] = {}
        self.reported_ready: dict[str, bool] = {}
        self.stopped: dict[str, None] = {}
        # The names of the pods that have been reported as Running.
        self.running: dict[str, None] = {}

    def create_pod(self, name: str) -> str | None:
        if name in self.created:
            return None
        self.created[name] = None
        policy, containers, words = WORKLOADS[name]
        spec = {"nodeName": "node-1", "restartPolicy": policy, "terminationGracePeriodSeconds": 1}
        containers = [{**item, "imagePullPolicy": "IfNotPresent"} for item in containers]
        self.send("POST", PODS, build_pod(name, None, "default", containers=containers, **spec))
        return f"Create pod {name} with restartPolicy {policy}, which {words}."

    def _find_running(self, pod_name: str, name: str = "app") -> tuple[Obj, ContainerStatus] | None:
        """Return the spec and the runtime's record of a container, if it is running."""
        for pod in self.list_objects("Pod"):
            if name_of(pod) == pod_name:
                for spec, records in iterate_containers(self.cluster, pod):
                    if spec["name"] == name and records and records[-1].state == RUNNING:
                        return spec, records[-1]
        return None

    def kill_container(self, pod: str, name: str = "app") -> str | None:
        if self._find_running(pod, name) is None:
            return None
        self.cluster.faults.kill_container(f"pod/{pod}", name)
        return f"Kill the container {name} in pod {pod}."

    def _run_in_app(self, pod: str, *command: str) -> bool:
        if self._find_running(pod) is None or self._is_stopped("kubelet/node-1"):
            return False
        self.cluster.kubectl(["exec", pod, "-c", "app", "--", *command])
        return True

    def break_probe(self, kind: str, pod: str = "web") -> str | None:
        done = self._run_in_app(pod, "touch", f"/tmp/fail-{kind}")
        return f"Make the {kind} probe of pod {pod} fail from now on." if done else None

    def fix_probe(self, kind: str) -> str | None:
        done = self._run_in_app("web", "rm", "-f", f"/tmp/fail-{kind}")
        return f"Let the {kind} probe of pod web succeed again." if done else None

    def disturb_probe(self, kind: str) -> str | None:
        if not self.break_probe(kind):
            return None
        self.narrate(f"Make the {kind} probe of pod web fail twice and then recover.")
        self.wait(2 * PROBE_SECONDS - 0.1)
        self.fix_probe(kind)
        return self.current_sentence

    def inspect_event(self, event: Event) -> None:
        detail = event.detail
        if "in_a_row" in detail and "container_id" in detail:
            self._record_probe(detail)
        for decision in detail.get("pod_decisions", ()):
            self._check_decision(decision)

    def _check_decision(self, decision: Mapping[str, Any]) -> None:
        """Check the result of one call to `sync_pod`."""
        pod = decision["pod"]
        self._check_phase(pod, decision["phase"])
        if names := decision["exited_but_ready"]:
            raise Violation(
                f"Your kubelet listed container {names[0]} in pod {pod} as ready, although it "
                "had exited."
            )
        for name in decision["stopped"]:
            if running := self._find_running(pod, name):
                spec, record = running
                self.stopped[record.id] = None
                if record.id not in self.unhealthy:
                    raise Violation(
                        f"Your kubelet stopped container {name} in pod {pod}, although "
                        f"{describe_failures(spec, 'liveness')}."
                    )

    def _record_probe(self, detail: Mapping[str, Any]) -> None:
        """Update what a probe's results justify, and check that earlier results were acted on."""
        container, kind = key = detail["container_id"], detail["probe"]
        has_failed = detail["outcome"] == "failure"
        self.failures[key] = self.failures.get(key, 0) + 1 if has_failed else 0
        if has_failed and self.failures[key] < detail["threshold"]:
            return
        if kind == "readiness":
            is_new = self.passes_readiness.get(container) != (not has_failed)
            self.passes_readiness[container] = not has_failed
        elif has_failed:
            is_new = container not in self.unhealthy
            self.unhealthy[container] = None
        else:
            return
        if is_new:
            self.concluded_at[key] = self.seconds
        # A kubelet that has restarted counts from zero again, so it may be later.
        elif not self.has_faults and self.seconds - self.concluded_at[key] > PROBE_SLACK_SECONDS:
            self._check_reaction(detail)

    def _check_reaction(self, detail: Mapping[str, Any]) -> None:
        container, kind = key = detail["container_id"], detail["probe"]
        what = f"container {detail['container']} in pod {detail['pod'].partition('/')[2]}"
        failures = (
            f"it has failed {self.failures[key]} {kind} probes in a row and the failureThreshold "
            f"is {detail['threshold']}"
        )
        if kind == "liveness":
            if container not in self.stopped:
                raise Violation(f"Your kubelet has not stopped {what}, although {failures}.")
            return
        is_ready, passes = self.reported_ready.get(container), self.passes_readiness[container]
        if is_ready and not passes:
            raise Violation(f"Your kubelet still reports {what} as ready, although {failures}.")
        if passes and not is_ready and container not in self.unhealthy:
            raise Violation(
                f"Your kubelet does not report {what} as ready, although its readiness probe "
                "has succeeded."
            )

    def _should_be_ready(self, spec: Obj, record: ContainerStatus) -> bool:
        passes = self.passes_readiness.get(record.id, "readinessProbe" not in spec)
        return passes and record.state == RUNNING

    def check(self) -> None:
        for pod in self.list_objects("Pod"):
            for spec, records in iterate_containers(self.cluster, pod):
                if len(records) > 1:
                    self._check_restart(pod, spec, *records[-2:])
                if records and records[-1].state == RUNNING:
                    self._check_readiness(pod, spec, records[-1])

    def _check_phase(self, name: str, phase: str) -> None:
        expected = compute_phase(self.cluster, self.cluster.moment().get("Pod", name, "default"))
        # The kubelet learns of a start or an exit a moment after the runtime, so a phase that is
        # merely out of date is not a mistake.
        if phase == "Pending":
            # A crash in the middle of a restart leaves a container that is waiting again.
            is_out_of_date = name not in self.running or self.has_faults
        else:
            is_out_of_date = phase == "Running" and expected != "Pending"
            self.running[name] = None
        if phase != expected and not is_out_of_date:
            raise Violation(f"Your kubelet reported pod {name} as {phase}, not {expected}.")

    def _check_restart(
        self, pod: Obj, spec: Obj, old: ContainerStatus, new: ContainerStatus
    ) -> None:
        what = f"Your kubelet restarted container {spec['name']} in pod {name_of(pod)}"
        if not should_restart(pod, spec, old.exit_code):
            policy = pod["spec"]["restartPolicy"]
            raise Violation(
                f"{what}, which exited with {old.exit_code} under restartPolicy {policy}."
            )
        waited, backoff = (new.started_ns - old.finished_ns) / SECOND, compute_backoff(old.attempt)
        # A kubelet may forget its backoffs when it restarts, as the real one does.
        if not self.has_faults and not backoff - 1 <= waited <= backoff + RESTART_SLACK_SECONDS:
            raise Violation(f"{what} after {waited:.0f} s, but {describe_backoff(old.attempt)}.")

    def _check_readiness(self, pod: Obj, spec: Obj, record: ContainerStatus) -> None:
        status = find_status(pod, spec["name"])
        if not status.get("containerID", "").endswith(record.id):
            return
        is_ready, was_ready = status["ready"], self.reported_ready.get(record.id, False)
        self.reported_ready[record.id] = is_ready
        if is_ready == was_ready or is_ready == self._should_be_ready(spec, record):
            return
        what = f"Your kubelet reported container {spec['name']} in pod {name_of(pod)}"
        if is_ready and record.id in self.passes_readiness:
            raise Violation(f"{what} as ready, although its readiness probe was still failing.")
        if is_ready:
            raise Violation(f"{what} as ready before its readiness probe had succeeded.")
        if record.id not in self.unhealthy:
            reason = describe_failures(spec, "readiness")
            raise Violation(f"{what} as not ready, although {reason}.")

    def check_goal(self) -> None:
        for pod in self.list_objects("Pod"):
            for spec, records in iterate_containers(self.cluster, pod):
                what = f"container {spec['name']} in pod {name_of(pod)}"
                if records:
                    self._check_container_goal(pod, spec, records[-1], what)
                elif spec["image"] != MISSING_IMAGE:
                    raise Violation(f"Your kubelet never starts {what}.")
            phase, expected = pod["status"]["phase"], compute_phase(self.cluster, pod)
            if phase != expected:
                raise Violation(f"The phase of pod {name_of(pod)} is {phase}, not {expected}.")

    def _check_container_goal(self, pod: Obj, spec: Obj, last: ContainerStatus, what: str) -> None:
        if last.state == RUNNING:
            if last.id in self.unhealthy:
                raise Violation(f"Your kubelet never stops {what}, whose liveness probe fails.")
            is_ready = find_status(pod, spec["name"]).get("ready", False)
            if is_ready != self._should_be_ready(spec, last):
                wrong = "keeps reporting {} as ready" if is_ready else "does not report {} as ready"
                raise Violation(f"Your kubelet {wrong.format(what)}.")
        elif should_restart(pod, spec, last.exit_code):
            waited = (self.cluster.world.now - last.finished_ns) / SECOND
            if waited > compute_backoff(last.attempt) + RESTART_SLACK_SECONDS:
                raise Violation(
                    f"Your kubelet has not restarted {what}, which exited {waited:.0f} s ago, "
                    f"although {describe_backoff(last.attempt)}."
                )

    def compare_beliefs(self, event: int) -> list[Belief]:
        past, beliefs = self.cluster.fork(event), []
        for pod in past.moment().list("Pod"):
            phases = pod["status"]["phase"], compute_phase(past, pod)
            beliefs.append(Belief(f"Pod {name_of(pod)}", *phases))
            for spec, records in iterate_containers(past, pod):
                status = find_status(pod, spec["name"])
                state = next(iter(status.get("state", ())), "waiting").replace("terminated", EXITED)
                if state == "waiting" and status.get("lastState"):
                    state = EXITED
                restarts, actual = status.get("restartCount", 0), "waiting, restartCount 0"
                if records:
                    actual = f"{records[-1].state}, restartCount {records[-1].attempt}"
                subject = f"Container {name_of(pod)}/{spec['name']}"
                beliefs.append(Belief(subject, f"{state}, restartCount {restarts}", actual))
                if records and "livenessProbe" in spec:
                    beliefs += self._compare_probes(past, spec, status, records[-1], name_of(pod))
        return beliefs

    def _compare_probes(
        self, past: Cluster, spec: Obj, status: Obj, record: ContainerStatus, pod: str
    ) -> list[Belief]:
        results: dict[str, list[str]] = {kind: [] for kind in KINDS if f"{kind}Probe" in spec}
        for event in past.trace[self.first_event :]:
            if "in_a_row" in event.detail and event.detail.get("container_id") == record.id:
                outcome = "fail" if event.detail["outcome"] == "failure" else "pass"
                results[event.detail["probe"]].append(outcome)
        reported = {"readiness": "ready" if status.get("ready") else "not ready", "liveness": "–"}
        return [
            Belief(f"{kind.capitalize()} of {pod}", reported[kind], f"last probes: {history}")
            for kind, outcomes in results.items()
            if (history := ", ".join(outcomes[-5:]) or "none")
        ]


def _create(name: str, pause: float = 4) -> Step:
    return Step("create_pod", name, pause=pause)


ONE_SHOTS = [_create(name) for name in ("task", "broken-task", "pair")]
SERVER, WEB = _create("server", 2), _create("web", 6)
KILL = {pod: Step("kill_container", pod, pause=3) for pod in ("server", "web")}
KILL_HELPER = Step("kill_container", "server", "helper", pause=3)
RESTARTING = [_create("job"), _create("broken-job", 20), _create("quitter", 20), KILL["server"]]
BREAK = {kind: Step("break_probe", kind, pause=9) for kind in KINDS}
DISTURB = {kind: Step("disturb_probe", kind, pause=3) for kind in KINDS}
FIX = Step("fix_probe", "readiness", pause=3)
PROBES = [*BREAK.values(), *DISTURB.values(), FIX, KILL["web"]]
CRASH = Step("crash", pause=4)
FAULTS = [CRASH, CRASH, Step("stop", pause=3), Step("start", pause=3)]

STAGES = (
    Stage(
        "Start containers and report the phase",
        KubeletTrial,
        lambda rng: draw_steps(rng, [SERVER, *ONE_SHOTS], 2, 3),
        runs=1,
        examples=[[SERVER], ONE_SHOTS[:2], [_create("pair", 8)], [_create("stuck")]],
        hint="Start every waiting container, and list the running ones as ready. A pod is Pending "
        "while any container is waiting, and it is finished only when all have exited for good. "
        "Any exit code other than 0 is a failure.",
    ),
    Stage(
        "Restart containers, with backoff",
        KubeletTrial,
        lambda rng: [SERVER, *draw_steps(rng, RESTARTING, 1, 3)],
        runs=2,
        examples=[
            [SERVER, KILL["server"], _create("job")],
            [SERVER, KILL["server"], KILL_HELPER, RESTARTING[1]],
            # This is long enough for the backoff to reach its limit.
            [_create("quitter", 640)],
        ],
        hint="Follow the restartPolicy. Restart at once the first time, and then wait 10 s, 20 s, "
        "40 s and so on, up to 300 s, after each exit. Each container of each pod has its own "
        "backoff, and the pod stays Running while it waits.",
    ),
    Stage(
        "Act on probes",
        KubeletTrial,
        lambda rng: [WEB, *draw_steps(rng, PROBES, 2, 4)],
        runs=2,
        examples=[
            [WEB, BREAK["readiness"], FIX],
            [WEB, BREAK["liveness"]],
            [WEB, *DISTURB.values(), *DISTURB.values()],
            [_create("api", 3), Step("break_probe", "liveness", "api", pause=8)],
        ],
        hint="In on_probe, count the failures in a row for each container ID and kind of probe, "
        "and reset the count after a success. Act as soon as the count reaches that probe's "
        "failureThreshold. Only a failed liveness probe stops a container.",
    ),
    Stage(
        "Survive your own restart",
        KubeletTrial,
        lambda rng: [
            rng.choice([WEB, SERVER]),
            *draw_steps(rng, [*FAULTS * 2, *ONE_SHOTS, *KILL.values(), *BREAK.values()], 2, 4),
        ],
        runs=3,
        examples=[
            [SERVER, _create("pair", 3), CRASH],
            [WEB, CRASH],
            [WEB, BREAK["readiness"], CRASH],
            [SERVER, FAULTS[2], KILL["server"]],
            [WEB, Step("delay", 0.5), KILL["web"]],
        ],
        hint="Your memory is empty after a restart. The runtime knows which containers exist, and "
        "the pod's status says which of them were ready. Trust that status only for the same "
        "container ID, and only until a probe succeeds or reaches its failureThreshold.",
    ),
)

LAB = Lab(
    "kubelet",
    "kubelet",
    Kubelet,
    ("sync_pod",),
    SwapClass(built_in.Kubelet, KubeletHost),
    STAGES,
)
