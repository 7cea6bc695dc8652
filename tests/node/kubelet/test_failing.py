"""Failing containers: restart and image pull back-off, exit codes and reasons."""

from __future__ import annotations

from itertools import pairwise
from typing import Any

import pytest

from kubelab.api.formats import durations
from kubelab.node.kubelet.pod.backoff import Backoff
from kubelab.sim.kernel import SECOND
from tests.node.kubelet.stub import Lab


def app(image: str, **more: Any) -> dict[str, Any]:
    """Return a container named `app`."""
    return {"name": "app", "image": image, **more}


def variables(**values: object) -> list[dict[str, str]]:
    return [{"name": name, "value": str(value)} for name, value in values.items()]


def test_crash_loop_backoff_doubles_after_an_immediate_restart() -> None:
    lab = Lab()
    lab.pod(app("kubelab/crash:1"))
    lab.run(200)
    starts = [seconds for seconds, reason, _ in lab.happened("Started")]
    assert starts == [2.516, 3.207, 13.312, 33.417, 73.522, 153.627]
    assert lab.states()[:6] == [
        (0.002, "ContainerCreating 0"),
        (2.516, "Error 0"),
        (3.207, "Error 1"),
        (5.001, "CrashLoopBackOff 1"),
        (13.312, "Error 2"),
        (15.001, "CrashLoopBackOff 2"),
    ]
    assert lab.phases() == [(0.002, "Pending"), (2.516, "Running")]
    text = "Back-off restarting failed container app in pod web_default(uid-web)"
    assert lab.happened("BackOff")[0] == (4.001, "BackOff", text)
    container = lab.status()["containerStatuses"][0]
    assert container["state"]["waiting"] == {
        "reason": "CrashLoopBackOff",
        "message": "back-off 2m40s restarting failed container=app pod=web_default(uid-web)",
    }
    assert container["lastState"]["terminated"]["exitCode"] == 1
    assert container["restartCount"] == 5


def test_backoff_resets_after_ten_minutes() -> None:
    lab = Lab()
    lab.pod(app("kubelab/crash:1", env=variables(CRASH_AFTER=700)))
    lab.run(2200)
    starts = [seconds for seconds, _, _ in lab.happened("Started")]
    assert [round(after - before) for before, after in pairwise(starts)] == [
        701,
        701,
        701,
    ]


def test_backoff_keeps_growing_for_a_container_that_runs_less_than_ten_minutes() -> None:
    lab = Lab()
    lab.pod(app("kubelab/crash:1", env=variables(CRASH_AFTER=560)))
    lab.run(1800)
    starts = [seconds for seconds, _, _ in lab.happened("Started")]
    first, second, third = (after - before for before, after in pairwise(starts))
    assert first + 5 < second < third - 5


@pytest.mark.parametrize(
    ("policy", "code", "phase", "restarts"),
    [("Never", 0, "Succeeded", 0), ("Never", 3, "Failed", 0), ("OnFailure", 0, "Succeeded", 0)],
)
def test_restart_policy_determines_restarts_and_the_phase(
    policy: str, code: int, phase: str, restarts: int
) -> None:
    lab = Lab()
    lab.pod(app("kubelab/job:1", env=variables(EXIT_CODE=code)), restartPolicy=policy)
    lab.run(60)
    assert lab.status()["phase"] == phase
    assert lab.status()["containerStatuses"][0]["restartCount"] == restarts


def test_on_failure_restarts_until_it_succeeds() -> None:
    lab = Lab()
    lab.pod(app("kubelab/job:1", env=variables(FAIL_TIMES=2)), restartPolicy="OnFailure")
    lab.run(60)
    assert lab.states()[-1] == (17.001, "Completed 2")
    rows = {row["type"]: row for row in lab.status()["conditions"]}
    assert (rows["Ready"]["status"], rows["Ready"]["reason"]) == ("False", "PodCompleted")
    assert rows["Initialized"]["reason"] == "PodCompleted"


def test_failed_pull_is_retried_with_backoff() -> None:
    lab = Lab()
    lab.pod(app("example.com/nosuch:1"))
    lab.run(80)
    assert lab.states() == [
        (0.002, "ContainerCreating 0"),
        (0.51, "ErrImagePull 0"),
        (1.512, "ImagePullBackOff 0"),
        (10.714, "ErrImagePull 0"),
        (11.716, "ImagePullBackOff 0"),
        (30.918, "ErrImagePull 0"),
        (31.92, "ImagePullBackOff 0"),
        (71.122, "ErrImagePull 0"),
        (72.124, "ImagePullBackOff 0"),
    ]
    error = (
        'failed to pull and unpack image "example.com/nosuch:1": failed to resolve image: pull '
        "access denied, repository does not exist or may require authorization: server message: "
        "insufficient_scope: authorization failed"
    )
    assert lab.happened()[:5] == [
        (0.308, "Pulling", 'Pulling image "example.com/nosuch:1"'),
        (0.51, "Failed", f'Failed to pull image "example.com/nosuch:1": {error}'),
        (0.51, "Failed", "Error: ErrImagePull"),
        (1.512, "BackOff", 'Back-off pulling image "example.com/nosuch:1"'),
        (1.512, "Failed", "Error: ImagePullBackOff"),
    ]
    message = lab.status()["containerStatuses"][0]["state"]["waiting"]["message"]
    assert message == f'Back-off pulling image "example.com/nosuch:1": ErrImagePull: {error}'


@pytest.mark.parametrize(
    ("image", "policy", "reason", "event"),
    [
        ("x:1", "Never", "ErrImageNeverPull", "ErrImageNeverPull"),
        ("BAD:1", "Always", "InvalidImageName", "InspectFailed"),
        ("nginx:missing", "Always", "ErrImagePull", "Failed"),
    ],
)
def test_each_image_error_has_its_own_reason_and_event(
    image: str, policy: str, reason: str, event: str
) -> None:
    lab = Lab()
    lab.pod(app(image, imagePullPolicy=policy))
    lab.run(1)
    assert lab.status()["containerStatuses"][0]["state"]["waiting"]["reason"] == reason
    assert event in [seen for _, seen, _ in lab.happened()]


def test_a_corrected_image_starts_in_the_same_pod() -> None:
    lab = Lab()
    path = lab.pod(app("nosuch:1"))
    lab.run(5)
    pod = lab.api.objects[path]
    lab.api.put(path, {**pod, "spec": {**pod["spec"], "containers": [app("nginx:1")]}})
    lab.run(5)
    assert lab.status()["phase"] == "Running"
    assert len(lab.runtime.sandboxes) == 1


@pytest.mark.parametrize("image", ["busybox:1", "nginx:1", "redis:8"])
def test_missing_command_is_a_start_error_with_exit_code_128(image) -> None:
    lab = Lab()
    lab.pod(app(image, command=["nope"]))
    lab.run(12)
    container = lab.status()["containerStatuses"][0]
    assert container["state"]["waiting"]["reason"] == "CrashLoopBackOff"
    ended = container["lastState"]["terminated"]
    assert (ended["exitCode"], ended["reason"]) == (128, "StartError")
    assert 'exec: "nope": executable file not found in $PATH' in ended["message"]
    assert (2.516, "RunContainerError 0") in lab.states()


def test_container_above_its_memory_limit_is_oom_killed() -> None:
    lab = Lab()
    limits = {"limits": {"memory": "50Mi"}}
    lab.pod(app("kubelab/sleep:1", env=variables(MEMORY="100Mi"), resources=limits))
    lab.at(4.1)
    ended = lab.status()["containerStatuses"][0]["state"]["terminated"]
    assert (ended["exitCode"], ended["reason"]) == (137, "OOMKilled")


def test_termination_message_comes_from_the_file_or_the_log() -> None:
    lab = Lab()
    script = "echo why > /dev/termination-log; exit 3"
    lab.pod(app("busybox:1", command=["sh", "-c", script]), restartPolicy="Never")
    lab.run(9)
    assert lab.status()["containerStatuses"][0]["state"]["terminated"]["message"] == "why\n"
    lab = Lab()
    lab.pod(
        app(
            "busybox:1",
            command=["sh", "-c", "echo tail; exit 3"],
            terminationMessagePolicy="FallbackToLogsOnError",
        ),
        restartPolicy="Never",
    )
    lab.run(9)
    assert lab.status()["containerStatuses"][0]["state"]["terminated"]["message"] == "tail\n"


def test_failed_post_start_hook_kills_the_container() -> None:
    lab = Lab()
    hook = {"postStart": {"exec": {"command": ["false"]}}}
    lab.pod(app("nginx:1", lifecycle=hook))
    lab.run(12)
    assert lab.happened("FailedPostStartHook")[0][2] == "PostStartHook failed"
    assert [state for _, state in lab.states()][:4] == [
        "ContainerCreating 0",
        "PostStartHookError 0",
        "PostStartHookError 1",
        "CrashLoopBackOff 1",
    ]


def test_backoff_doubles_to_its_limit_and_expires() -> None:
    backoff = Backoff()
    seen = []
    for _ in range(7):
        backoff.bump("a", 0, 0)
        seen.append(backoff.wait_seconds("a"))
    assert seen == [10, 20, 40, 80, 160, 300, 300]
    assert backoff.get_remaining_ns("a", 0, 100 * SECOND) == 200 * SECOND
    assert backoff.get_remaining_ns("a", 600 * SECOND, 601 * SECOND) == 299 * SECOND
    assert backoff.get_remaining_ns("a", 601 * SECOND, 602 * SECOND) == 0
    assert [durations.format_go(n) for n in (10, 80, 160, 300, 3700)] == [
        "10s",
        "1m20s",
        "2m40s",
        "5m0s",
        "1h1m40s",
    ]
