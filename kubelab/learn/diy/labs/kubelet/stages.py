"""The stages of the kubelet lab. The runtime's records and the probe results are the truth."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from kubelab.api.objects import Obj, get, name_of, uid_of
from kubelab.cluster import Cluster
from kubelab.learn.diy.cluster_trial import ClusterTrial, draw_steps
from kubelab.learn.diy.hosting import SwapClass
from kubelab.learn.diy.lab import Lab
from kubelab.learn.diy.labs.kubelet import hints
from kubelab.learn.diy.labs.kubelet.host import Kubelet, KubeletHost
from kubelab.learn.diy.labs.manifests import PODS, SLEEPER, build_pod, create_bare_cluster
from kubelab.learn.diy.search import Belief, Stage, Step, Violation, draw_subset
from kubelab.node.kubelet import kubelet as built_in
from kubelab.node.kubelet.pod.container_actions import should_restart
from kubelab.node.runtime.cri.api import EXITED, RUNNING, ContainerStatus
from kubelab.sim.interface.plurals import format_count
from kubelab.sim.kernel import SECOND, Event
from kubelab.sim.rng import Rng

RUNTIME = "runtime/node-1"
MISSING_IMAGE = "busybox:missing"
KINDS = ("readiness", "liveness")
PROBE_SECONDS = 2
# How late a restart may be. This leaves time for the next call to `sync_pod` and for the runtime.
RESTART_SLACK_SECONDS = 3
# How soon a kubelet must act on a probe's result. This leaves time for one more call to `sync_pod`.
PROBE_SLACK_SECONDS = 1.5
# How long stopping a container can keep its pod from being synced.
STOP_SECONDS = 3
NAMES = ("app", "helper", "logger")
POLICIES = ("Always", "OnFailure", "Never")
PHASE_HINTS = {
    "Pending": hints.PENDING,
    "Running": hints.RUNNING,
    "Succeeded": hints.SUCCEEDED,
    "Failed": hints.FAILED,
}


class Container(NamedTuple):
    """A container of a story. `readiness` and `liveness` are failure thresholds, or 0 for none."""

    name: str = "app"
    exit_code: int | None = None
    seconds: int = 2
    readiness: int = 0
    liveness: int = 0
    image: str = "busybox"

    def build(self) -> dict[str, object]:
        spec: dict[str, object] = {**SLEEPER, "name": self.name, "image": self.image}
        if self.exit_code is not None:
            spec["command"] = ["sh", "-c", f"sleep {self.seconds}; exit {self.exit_code}"]
        for kind in KINDS:
            if threshold := getattr(self, kind):
                spec[f"{kind}Probe"] = {
                    "exec": {"command": ["test", "!", "-e", f"/tmp/fail-{kind}"]},
                    "periodSeconds": PROBE_SECONDS,
                    "initialDelaySeconds": 3,
                    "failureThreshold": threshold,
                }
        return {**spec, "imagePullPolicy": "IfNotPresent"}

    def __str__(self) -> str:
        facts = [f"{kind} failureThreshold {n}" for kind in KINDS if (n := getattr(self, kind))]
        if self.exit_code is not None:
            facts.append(f"exits with code {self.exit_code} after {self.seconds} s")
        if self.image == MISSING_IMAGE:
            facts.append("its image cannot be pulled")
        return f"{self.name} ({', '.join(facts)})" if facts else self.name


HELPER, STUCK = Container("helper"), Container("helper", image=MISSING_IMAGE)
SUCCEEDS, FAILS = Container(exit_code=0), Container(exit_code=2)
PROBED = Container(readiness=3, liveness=3)
# The pods of the fixed stories, with their restart policies and containers.
WORKLOADS = {
    "server": ("Always", [Container(), HELPER]),
    "stuck": ("Always", [Container(), STUCK]),
    "stuck-task": ("Never", [STUCK, FAILS]),
    "stuck-web": ("Always", [STUCK._replace(name="agent"), PROBED]),
    "task": ("Never", [SUCCEEDS]),
    "broken-task": ("Never", [FAILS]),
    "pair": ("Never", [FAILS, Container("helper", 0, 6)]),
    "trio": ("Never", [SUCCEEDS, Container("helper", 137, 3), Container("logger", 0, 1)]),
    "job": ("OnFailure", [SUCCEEDS]),
    "broken-job": ("OnFailure", [FAILS]),
    "mixed-job": ("OnFailure", [SUCCEEDS, Container("helper", 137, 6)]),
    "quitter": ("Always", [SUCCEEDS]),
    "web": ("Always", [PROBED]),
    "api": ("Always", [HELPER, Container(liveness=2)]),
    "shop": (
        "Always",
        [Container("helper", readiness=1, liveness=4), Container(readiness=4, liveness=2)],
    ),
    "db": ("Always", [Container(liveness=4), Container("helper", readiness=6, liveness=9)]),
    "worker": ("Never", [Container(liveness=1), HELPER]),
}


def compute_backoff(restarts: int) -> int:
    """Return how long a container that has been restarted this often must wait after it exits."""
    return int(min(10 * 2 ** (restarts - 1), 300)) if restarts else 0


def describe_backoff(restarts: int) -> str:
    if not restarts:
        return "the first restart must be immediate"
    return f"restart number {restarts + 1} must wait {compute_backoff(restarts)} s"


def choose_backoff_hint(restarts: int) -> str:
    special = {0: hints.FIRST_RESTART, 300: hints.MAX_BACKOFF}
    return special.get(compute_backoff(restarts), hints.BACKOFF)


def describe_failures(spec: Obj, kind: str) -> str:
    """Return a clause that says why a probe does not count as failed."""
    if threshold := get(spec, f"{kind}Probe", "failureThreshold"):
        count = format_count(threshold, f"{kind} probe")
        return f"it had not failed {count} in a row"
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
        cluster.apply(build_pod("puller", containers=[SUCCEEDS.build()], restartPolicy="Never"))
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
        # How often each probe has run, and when the kubelet last stopped a container.
        self.attempts: dict[tuple[str, str], int] = {}
        self.stopped_at = 0.0
        # The IDs of the restarts that have been checked, and how many of each container's
        # restarts the current kubelet process has made.
        self.restarts: dict[str, None] = {}
        self.remembered: dict[tuple[str, str], int] = {}

    def create_pod(self, name: str, policy: str, containers: list[Container]) -> str | None:
        if name in self.created or not containers:
            return None
        self.created[name] = None
        spec = {"nodeName": "node-1", "restartPolicy": policy, "terminationGracePeriodSeconds": 1}
        specs = [container.build() for container in containers]
        self.send("POST", PODS, build_pod(name, None, "default", containers=specs, **spec))
        listed = f"container{'s' * (len(specs) > 1)} {' and '.join(map(str, containers))}"
        return f"Create pod {name} with restartPolicy {policy} and the {listed}."

    def delete_pod(self, name: str) -> str | None:
        if self.created.pop(name, True):
            return None
        self.running.pop(name, None)
        self.send("DELETE", f"{PODS}/{name}?gracePeriodSeconds=0")
        return f"Delete pod {name}."

    def start(self) -> str | None:
        if sentence := super().start():
            # The new process counts from zero, and may forget its backoffs as the real one does.
            self.failures, self.concluded_at, self.remembered = {}, {}, {}
        return sentence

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

    def _set_probe(self, kind: str, pod: str, name: str, *command: str) -> str:
        """Run a command on the file that fails a probe, and return the container's ID if it ran."""
        running = self._find_running(pod, name)
        if not running or f"{kind}Probe" not in running[0] or self._is_stopped("kubelet/node-1"):
            return ""
        if running[1].id in self.stopped:
            return ""
        self.cluster.kubectl(["exec", pod, "-c", name, "--", *command, f"/tmp/fail-{kind}"])
        return running[1].id

    def break_probe(self, kind: str, pod: str = "web", name: str = "app") -> str | None:
        done = self._set_probe(kind, pod, name, "touch")
        return f"Make the {kind} probe of {name} in pod {pod} fail from now on." if done else None

    def fix_probe(self, kind: str, pod: str = "web", name: str = "app") -> str | None:
        done = self._set_probe(kind, pod, name, "rm", "-f")
        return f"Let the {kind} probe of {name} in pod {pod} succeed again." if done else None

    def disturb_probe(
        self, kind: str, count: int = 2, pod: str = "web", name: str = "app"
    ) -> str | None:
        if not (container := self._set_probe(kind, pod, name, "touch")):
            return None
        times = "once" if count == 1 else f"{count} times"
        self.narrate(f"Make the {kind} probe of {name} in pod {pod} fail {times} and recover.")
        last = self.attempts.get((container, kind), 0) + count
        deadline = self.seconds + (count + 3) * PROBE_SECONDS
        while self.attempts.get((container, kind), 0) < last and self.seconds < deadline:
            self.wait(0.25)
        self.fix_probe(kind, pod, name)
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
        if pod not in self.created:
            return
        self._check_phase(pod, decision["phase"])
        if names := decision["exited_but_ready"]:
            raise Violation(
                f"Your kubelet listed container {names[0]} in pod {pod} as ready, although it "
                "had exited.",
                hint=hints.EXITED,
            )
        for name in decision["stopped"]:
            if running := self._find_running(pod, name):
                spec, record = running
                self.stopped[record.id], self.stopped_at = None, self.seconds
                if record.id not in self.unhealthy:
                    raise Violation(
                        f"Your kubelet stopped container {name} in pod {pod}, although "
                        f"{describe_failures(spec, 'liveness')}.",
                        hint=hints.THRESHOLD
                        if self.failures.get((record.id, "liveness"))
                        else hints.LIVENESS,
                    )

    def _record_probe(self, detail: Mapping[str, Any]) -> None:
        """Update what a probe's results justify, and check that earlier results were acted on."""
        container, kind = key = detail["container_id"], detail["probe"]
        self.attempts[key] = self.attempts.get(key, 0) + 1
        since = max(self.concluded_at.get(key, self.seconds), self.stopped_at + STOP_SECONDS)
        if self.seconds - since > PROBE_SLACK_SECONDS + 4 * self._delay:
            self._check_reaction(detail)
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
        if is_new or key not in self.concluded_at:
            self.concluded_at[key] = self.seconds

    def _check_reaction(self, detail: Mapping[str, Any]) -> None:
        container, kind = key = detail["container_id"], detail["probe"]
        what = f"container {detail['container']} in pod {detail['pod'].partition('/')[2]}"
        count = format_count(self.failures[key], f"{kind} probe")
        failures = (
            f"it has failed {count} in a row and the failureThreshold is {detail['threshold']}"
        )
        if kind == "liveness":
            if container not in self.stopped:
                raise Violation(
                    f"Your kubelet has not stopped {what}, although {failures}.",
                    hint=hints.THRESHOLD,
                )
            return
        is_ready, passes = self.reported_ready.get(container), self.passes_readiness[container]
        if is_ready and not passes:
            raise Violation(
                f"Your kubelet still reports {what} as ready, although {failures}.",
                hint=hints.THRESHOLD,
            )
        if passes and not is_ready and container not in self.unhealthy:
            raise Violation(
                f"Your kubelet does not report {what} as ready, although its readiness probe "
                "has succeeded.",
                hint=hints.RECOVERY,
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
            raise Violation(
                f"Your kubelet reported pod {name} as {phase}, not {expected}.",
                hint=PHASE_HINTS[expected],
            )

    def _check_restart(
        self, pod: Obj, spec: Obj, old: ContainerStatus, new: ContainerStatus
    ) -> None:
        what = f"Your kubelet restarted container {spec['name']} in pod {name_of(pod)}"
        if not should_restart(pod, spec, old.exit_code):
            policy = pod["spec"]["restartPolicy"]
            raise Violation(
                f"{what}, which exited with {old.exit_code} under restartPolicy {policy}.",
                hint=hints.POLICY,
            )
        if new.id in self.restarts:
            return
        self.restarts[new.id] = None
        key, waited = (uid_of(pod), new.name), (new.started_ns - old.finished_ns) / SECOND
        started_at = (new.started_ns - self.cluster.world.epoch) / SECOND
        if started_at < self.restarted_at:
            return
        remembered = self.remembered.get(key, 0)
        # If a crash interrupted this restart, an attempt is missing. The new process only found a
        # waiting container and started it, which does not begin a backoff.
        self.remembered[key] = remembered + (new.attempt == old.attempt + 1)
        least = compute_backoff(remembered if self.restarted_at else old.attempt) - 1
        if waited < least or started_at > self._compute_restart_deadline(old):
            raise Violation(
                f"{what} after {waited:.0f} s, but {describe_backoff(old.attempt)}.",
                hint=choose_backoff_hint(old.attempt),
            )

    def _compute_restart_deadline(self, record: ContainerStatus) -> float:
        exited_at = (record.finished_ns - self.cluster.world.epoch) / SECOND
        due = max(exited_at, self.restarted_at) + compute_backoff(record.attempt)
        return max(due, self.stopped_at + STOP_SECONDS) + RESTART_SLACK_SECONDS

    def _choose_readiness_hint(self, spec: Obj, record: ContainerStatus, hint: str) -> str:
        if "readinessProbe" not in spec:
            return hints.NO_PROBE
        is_inherited = (record.started_ns - self.cluster.world.epoch) / SECOND < self.restarted_at
        return hints.RESTART if is_inherited else hint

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
            raise Violation(
                f"{what} as ready, although its readiness probe was still failing.",
                hint=self._choose_readiness_hint(spec, record, hints.RECOVERY),
            )
        if is_ready:
            raise Violation(
                f"{what} as ready before its readiness probe had succeeded.",
                hint=hints.FIRST_SUCCESS,
            )
        if record.id not in self.unhealthy:
            reason = describe_failures(spec, "readiness")
            raise Violation(
                f"{what} as not ready, although {reason}.",
                hint=self._choose_readiness_hint(spec, record, hints.THRESHOLD),
            )

    def check_goal(self) -> None:
        for pod in self.list_objects("Pod"):
            for spec, records in iterate_containers(self.cluster, pod):
                what = f"container {spec['name']} in pod {name_of(pod)}"
                if records:
                    self._check_container_goal(pod, spec, records[-1], what)
                elif spec["image"] != MISSING_IMAGE:
                    raise Violation(f"Your kubelet never starts {what}.", hint=hints.START)
            phase, expected = pod["status"]["phase"], compute_phase(self.cluster, pod)
            if phase != expected:
                raise Violation(
                    f"The phase of pod {name_of(pod)} is {phase}, not {expected}.",
                    hint=PHASE_HINTS[expected],
                )

    def _check_container_goal(self, pod: Obj, spec: Obj, last: ContainerStatus, what: str) -> None:
        if last.state == RUNNING:
            if (last.id, "liveness") in self.concluded_at:
                raise Violation(
                    f"Your kubelet never stops {what}, whose liveness probe fails.",
                    hint=hints.THRESHOLD,
                )
            is_ready = find_status(pod, spec["name"]).get("ready", False)
            if is_ready != self._should_be_ready(spec, last):
                wrong = "keeps reporting {} as ready" if is_ready else "does not report {} as ready"
                raise Violation(
                    f"Your kubelet {wrong.format(what)}.",
                    hint=self._choose_readiness_hint(
                        spec, last, hints.THRESHOLD if is_ready else hints.RECOVERY
                    ),
                )
        elif should_restart(pod, spec, last.exit_code):
            waited = (self.cluster.world.now - last.finished_ns) / SECOND
            if self.seconds > self._compute_restart_deadline(last):
                raise Violation(
                    f"Your kubelet has not restarted {what}, which exited {waited:.0f} s ago, "
                    f"although {describe_backoff(last.attempt)}.",
                    hint=choose_backoff_hint(last.attempt) if last.attempt else hints.POLICY,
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
                if records:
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
            Belief(
                f"{kind.capitalize()} of {pod}/{record.name}",
                reported[kind],
                f"last probes: {history}",
            )
            for kind, outcomes in results.items()
            if (history := ", ".join(outcomes[-5:]) or "none")
        ]


def _create(name: str, pause: float = 4) -> Step:
    return Step("create_pod", name, *WORKLOADS[name], pause=pause)


ONE_SHOTS = [_create(name) for name in ("task", "broken-task", "pair")]
SERVER, WEB = _create("server", 2), _create("web", 6)
KILL = {pod: Step("kill_container", pod, pause=3) for pod in ("server", "web")}
KILL_HELPER = Step("kill_container", "server", "helper", pause=3)
BREAK = {kind: Step("break_probe", kind, pause=9) for kind in KINDS}
DISTURB = {kind: Step("disturb_probe", kind, pause=3) for kind in KINDS}
FIX = Step("fix_probe", "readiness", pause=3)
CRASH = Step("crash", pause=4)
FAULTS = [CRASH, CRASH, Step("stop", pause=3), Step("start", pause=3)]
SHOP, KILL_EARLY = _create("shop", 6), Step("kill_container", "web", pause=2)


def draw_exiting_pod(rng: Rng, name: str, policy: str, pause: float) -> Step:
    codes = (None, 0, 0, 0, 1, rng.choice([2, 127, 143, 255]))
    containers = [
        Container(item, rng.choice(codes), 1 + rng.randbelow(5))
        for item in draw_subset(rng, NAMES, 1)
    ]
    return Step("create_pod", name, policy, containers, pause=pause)


def draw_restart_story(rng: Rng) -> list[Step]:
    pods = [draw_exiting_pod(rng, f"pod-{n}", rng.choice(POLICIES), 2) for n in (1, 2)]
    return [*pods, Step("kill_container", "pod-1", rng.choice(NAMES), pause=14)]


def draw_probe_story(rng: Rng, faults: list[Step]) -> list[Step]:
    containers = [
        Container(name, readiness=rng.randbelow(5), liveness=rng.randbelow(5))
        for name in draw_subset(rng, NAMES, 1, 2)
    ]
    choices = []
    for container in containers:
        choices.append(Step("kill_container", "web", container.name, pause=2))
        for kind in KINDS:
            if threshold := getattr(container, kind):
                count = max(1, threshold - rng.randbelow(2))
                choices.append(Step("disturb_probe", kind, count, "web", container.name, pause=3))
                choices.append(Step("break_probe", kind, "web", container.name, pause=2 * count))
    steps = rng.shuffled([*draw_steps(rng, choices, 2, 4), *faults])
    return [Step("create_pod", "web", rng.choice(POLICIES), containers, pause=6), *steps]


STAGES = (
    Stage(
        "Start containers and report the phase",
        KubeletTrial,
        lambda rng: [draw_exiting_pod(rng, f"pod-{n}", "Never", 3) for n in (1, 2, 3)],
        runs=1,
        examples=[
            [SERVER],
            ONE_SHOTS[:2],
            [_create("pair", 8)],
            [_create("stuck")],
            [_create("stuck-task", 0), _create("trio")],
        ],
    ),
    Stage(
        "Restart containers, with backoff",
        KubeletTrial,
        draw_restart_story,
        runs=2,
        examples=[
            [SERVER, KILL["server"], _create("job")],
            [SERVER, KILL["server"], KILL_HELPER, _create("broken-job", 20)],
            # This is long enough for the backoff to reach its limit.
            [_create("quitter", 640)],
            [_create("mixed-job", 26)],
            [
                SERVER,
                *[KILL["server"]] * 2,
                Step("delete_pod", "server", pause=3),
                SERVER,
                KILL["server"],
            ],
        ],
    ),
    Stage(
        "Act on probes",
        KubeletTrial,
        lambda rng: draw_probe_story(rng, []),
        runs=2,
        examples=[
            [WEB, BREAK["readiness"], FIX],
            [WEB, BREAK["liveness"]],
            [WEB, *DISTURB.values(), *DISTURB.values()],
            [_create("api", 3), Step("break_probe", "liveness", "api", pause=8)],
            [
                SHOP,
                Step("disturb_probe", "readiness", 1, "shop", "helper"),
                Step("disturb_probe", "liveness", 3, "shop", "helper"),
                Step("break_probe", "readiness", "shop", pause=11),
                Step("break_probe", "liveness", "shop", pause=7),
            ],
            [_create("worker", 2), Step("break_probe", "liveness", "worker", pause=7)],
            # One container is stopped and restarted while the failures of another add up.
            [
                _create("db"),
                *(Step("break_probe", kind, "db", "helper") for kind in KINDS),
                Step("break_probe", "liveness", "db", pause=22),
            ],
            # The first probes of a new container fail, just after those of the old one did.
            [
                WEB,
                Step("disturb_probe", "liveness"),
                KILL_EARLY,
                Step("break_probe", "readiness"),
                DISTURB["liveness"],
                BREAK["liveness"],
            ],
        ],
    ),
    Stage(
        "Survive your own restart",
        KubeletTrial,
        lambda rng: draw_probe_story(
            rng,
            [
                *draw_subset(rng, FAULTS, 1, 2),
                draw_exiting_pod(rng, "job", rng.choice(POLICIES), 3),
            ],
        ),
        runs=2,
        examples=[
            [SERVER, _create("pair", 3), CRASH],
            [WEB, CRASH],
            [WEB, BREAK["readiness"], CRASH],
            [SERVER, FAULTS[2], KILL["server"]],
            [WEB, Step("delay", 0.5), KILL["web"]],
            [
                WEB,
                Step("break_probe", "readiness"),
                Step("crash", pause=11),
                FIX,
                BREAK["liveness"],
            ],
            [WEB, Step("break_probe", "liveness"), Step("crash", pause=11)],
            [SHOP, Step("break_probe", "readiness", "shop", "helper", pause=3), CRASH],
            [_create("stuck-web", 6), CRASH],
            [_create("mixed-job", 0), _create("quitter", 8), Step("crash", pause=36)],
        ],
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
