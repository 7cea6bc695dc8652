"""The kubelet lab catches realistic mistakes, and accepts different designs."""

import pytest

from kubelab import diy
from tests.learn.diy.sweep import assert_caught, assert_passes, mutate
from tests.support.tiers import mark_others, mark_promises

pytestmark = pytest.mark.slow

WRONG = {
    "ends the pod with its first container": (
        "as Failed, not Running",
        ("if any(should_run", "if all(should_run"),
    ),
    "restarts a successful job": (
        "under restartPolicy OnFailure",
        (' and container["exitCode"] != 0', ""),
    ),
    "has no backoff": ("must wait 10 s", (" and is_due", "")),
    "has a constant backoff": ("must wait 20 s", ("10 * 2 ** (restarts - 1)", "10")),
    "is ready as soon as it runs": (
        "before its readiness probe",
        ("elif self.is_ready(pod, container):", "else:"),
    ),
    "acts on one failed probe": ("in a row", ('container["spec"][kind]["failureThreshold"]', "1")),
    "never resets the failure count": (
        "in a row",
        (
            "0 if success else self.failures.get(key, 0) + 1",
            "self.failures.get(key, 0) + (not success)",
        ),
    ),
    "ignores liveness": (
        "has not stopped",
        ("self.stop_container(container)", 'ready.append("app")'),
    ),
    "forgets readiness when it restarts": (
        "as not ready",
        ("default = was_reported_ready(pod, container)", "default = False"),
    ),
    "remembers what it started": (
        "already running",
        ("self.results = {}", "self.results, self.started = {}, []"),
        (
            'if container["state"] == "waiting":\n',
            'if (key := (pod["metadata"]["uid"], container["name"])) not in self.started:\n'
            "                self.started.append(key)\n",
        ),
    ),
}

THRESHOLD = 'container["spec"][kind]["failureThreshold"]'


def share_backoff(key):
    """Return the edits that count restarts under a key that several containers share."""
    exits = f"self.exits.setdefault({key}, set())"
    return (
        ("self.results = {}", "self.results, self.exits = {}, {}"),
        (
            "get_backoff_seconds(container)\n",
            f'get_backoff_seconds({{"restartCount": len({exits}) - 1}})\n',
        ),
        ("is_due = ", f'{exits}.add(container["id"])\n                is_due = '),
    )


# These are tested only in the stage that must catch them.
WRONG_IN_STAGE = {
    "is Running while a container waits": (
        1,
        "as Running, not Pending",
        ('any(container["state"] == "waiting"', 'all(container["state"] == "waiting"'),
    ),
    "lists an exited container as ready": (
        1,
        "as ready, although it had exited",
        ('"ready": ready', '"ready": [item["name"] for item in containers if item["id"]]'),
    ),
    "counts only exit code 1 as a failure": (
        2,
        "as Failed, not Running",
        ('["exitCode"] != 0', '["exitCode"] == 1'),
    ),
    "has a linear backoff": (2, "must wait 40 s", ("2 ** (restarts - 1)", "restarts")),
    "triples the backoff": (2, "must wait 20 s", ("2 **", "3 **")),
    "has no limit on the backoff": (2, "must wait 300 s", (", 300)", ", 9999)")),
    "delays the first restart": (2, "must be immediate", ("restarts else 0", "restarts else 10")),
    "shares a backoff between pods": (2, "must be immediate", *share_backoff('container["name"]')),
    "shares a backoff within a pod": (
        2,
        "must be immediate",
        *share_backoff('pod["metadata"]["uid"]'),
    ),
    "waits for one failure too many": (3, "failureThreshold is 3", (THRESHOLD, f"{THRESHOLD} + 1")),
    "hard-codes the threshold": (3, "failureThreshold is 2", (THRESHOLD, "3")),
    "stops all containers": (
        3,
        "it has no liveness probe",
        ("self.stop_container(container)", "[self.stop_container(item) for item in containers]"),
    ),
    "trusts the status by name": (
        4,
        "before its readiness probe",
        ('status["containerID"].endswith(container["id"])', 'status["name"] == container["name"]'),
    ),
}


class WithHistory(diy.Kubelet):
    """Keeps each container's probe history, and its own backoff timers, which a restart resets."""

    def __init__(self):
        self.history = {}
        self.delays = {}

    def on_probe(self, pod, container, kind, success):
        self.history.setdefault(container["id"], {}).setdefault(kind, []).append(success)

    def has_failed(self, container, kind):
        if kind not in container["spec"]:
            return False
        threshold = container["spec"][kind]["failureThreshold"]
        results = self.history.get(container["id"], {}).get(kind, [])
        return results[-threshold:] == [False] * threshold

    def sync_pod(self, pod, containers):
        policy, ready, codes = pod["spec"]["restartPolicy"], [], []
        reported = {row["name"]: row for row in pod["status"].get("containerStatuses", [])}
        for container in containers:
            name, code = container["name"], container["exitCode"]
            key = pod["metadata"]["uid"], name
            if container["state"] == "running":
                results = self.history.get(container["id"], {}).get("readinessProbe", [])
                row = reported.get(name, {})
                was_ready = row.get("ready") and container["id"] in row["containerID"]
                if self.has_failed(container, "livenessProbe"):
                    self.stop_container(container)
                if "readinessProbe" not in container["spec"] or (
                    (was_ready or results[-1:] == [True])
                    and not self.has_failed(container, "readinessProbe")
                ):
                    ready.append(name)
            elif code is None:
                self.start_container(container)
            elif policy == "Never" or (policy == "OnFailure" and code == 0):
                codes.append(code)
            elif self.now >= container["finishedAt"] + self.delays.get(key, 0):
                self.delays[key] = min(300, 2 * self.delays.get(key, 5))
                self.start_container(container)
        if len(codes) == len(containers):
            return {"phase": "Failed" if any(codes) else "Succeeded"}
        is_pending = any(container["id"] is None for container in containers)
        return {"phase": "Pending" if is_pending else "Running", "ready": ready}


@pytest.mark.parametrize("name", mark_others(WRONG, "sweep", keep=1))
def test_a_wrong_solution_is_caught(name):
    words, *edits = WRONG[name]
    assert_caught(mutate("kubelet", *edits), words)


@pytest.mark.parametrize("name", mark_others(WRONG_IN_STAGE, "sweep", keep=1))
def test_a_wrong_solution_is_caught_in_its_stage(name):
    stage, words, *edits = WRONG_IN_STAGE[name]
    result = diy.test(mutate("kubelet", *edits), stage=stage)
    assert not result.passed
    assert words in result.violation, result


@pytest.mark.sweep
@pytest.mark.parametrize(
    "program", mark_promises([diy.get_lab("kubelet").solution, WithHistory], 1)
)
def test_a_correct_solution_passes(program):
    assert_passes(program)


def test_a_backoff_in_memory_passes_when_a_crash_interrupts_a_restart():
    diy.test(WithHistory, seed=85, stage=4).assert_passed()
