"""The Job controller runs pods to completion."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab.api.objects import get, key_of, name_of
from kubelab.control_plane.controllers.job.completion import format_indexes, parse_indexes
from kubelab.control_plane.controllers.job.job_controller import JobController
from kubelab.control_plane.controllers.ttlafterfinished import TTLAfterFinishedController
from tests.control_plane.controllers.stub import Scene, template


class Jobs(Scene):
    """A Job `j` whose pods finish when the test tells them to."""

    def __init__(self, **spec: Any) -> None:
        super().__init__(JobController, TTLAfterFinishedController)
        pods = template()
        pods["spec"]["restartPolicy"] = spec.pop("restartPolicy", "Never")
        selector = {"matchLabels": pods["metadata"]["labels"]}
        body = {"template": pods, "selector": selector, "backoffLimit": 6, "parallelism": 1, **spec}
        if "parallelism" not in spec:
            body.setdefault("completions", 1)
        self.make(
            {
                "apiVersion": "batch/v1",
                "kind": "Job",
                "metadata": {"name": "j"},
                "spec": body,
            }
        )
        self.run(0.5)

    @property
    def status(self) -> dict[str, Any]:
        return self.get("jobs", "default/j")["status"]  # type: ignore[no-any-return]

    def conditions(self) -> list[tuple[str, str]]:
        held = self.status.get("conditions", ())
        return [(item["type"], item["reason"]) for item in held if item["status"] == "True"]

    def running(self) -> list[str]:
        return [
            key_of(pod)
            for pod in self.list("pods")
            if get(pod, "status", "phase", default="Pending") not in ("Succeeded", "Failed")
            and not pod["metadata"].get("deletionTimestamp")
        ]

    def end(self, key: str, code: int = 0) -> None:
        """Make a pod's container exit."""
        status = {
            "phase": "Failed" if code else "Succeeded",
            "containerStatuses": [
                {
                    "name": "c",
                    "restartCount": 0,
                    "state": {
                        "terminated": {"exitCode": code, "finishedAt": self.server.timestamp}
                    },
                }
            ],
        }
        self.change("pods", key, ("status",), status)

    def end_all(self, code: int = 0) -> None:
        for key in self.running():
            self.end(key, code)
        self.run(3)


def test_job_respects_completions_and_parallelism() -> None:
    scene = Jobs(completions=3, parallelism=2)
    assert len(scene.running()) == 2
    scene.end(scene.running()[0])
    scene.run(3)
    assert len(scene.running()) == 2
    scene.end_all()
    reason = "CompletionsReached"
    assert scene.conditions() == [("SuccessCriteriaMet", reason), ("Complete", reason)]
    status = dict(scene.status)
    for name in ("conditions", "startTime", "completionTime"):
        assert status.pop(name)
    assert status == {
        "succeeded": 3,
        "terminating": 0,
        "ready": 0,
        "uncountedTerminatedPods": {},
    }
    assert scene.events("j")[-1] == "Completed Job completed"
    assert not any(pod["metadata"].get("finalizers") for pod in scene.list("pods"))


def test_pod_is_counted_once_across_controller_restarts() -> None:
    for stop in range(12):
        scene = Jobs(completions=4, parallelism=4)
        for key in scene.running():
            scene.end(key)
        scene.run(1)
        for _ in range(stop):
            scene.world.step()
        scene.world.stop_component("controller-manager")
        scene.world.begin("controller-manager")
        scene.run(5)
        assert scene.status["succeeded"] == 4
        assert len(scene.list("pods")) == 4
        assert scene.conditions()[-1][0] == "Complete"


def test_failures_are_retried_with_backoff() -> None:
    scene = Jobs(backoffLimit=2)
    scene.end_all(1)
    scene.run(5)
    assert len(scene.list("pods")) == 1
    scene.run(4)
    assert len(scene.list("pods")) == 2
    scene.end_all(1)
    scene.run(15)
    assert len(scene.list("pods")) == 2
    scene.run(5)
    assert len(scene.list("pods")) == 3
    scene.end_all(1)
    scene.run(60)
    assert len(scene.list("pods")) == 3
    reason = "BackoffLimitExceeded"
    assert scene.conditions() == [("FailureTarget", reason), ("Failed", reason)]
    assert scene.status["failed"] == 3
    assert scene.events("j")[-1] == f"{reason} Job has reached the specified backoff limit"


def test_deadline_fails_the_job_and_deletes_its_pods() -> None:
    scene = Jobs(activeDeadlineSeconds=10)
    (key,) = scene.running()
    scene.ready(key)
    scene.run(9)
    assert scene.conditions() == []
    scene.run(3)
    assert scene.conditions() == [("FailureTarget", "DeadlineExceeded")]
    assert scene.get("pods", key)["metadata"]["deletionTimestamp"]
    scene.server.kill(key)
    scene.run(3)
    assert scene.conditions()[-1] == ("Failed", "DeadlineExceeded")
    assert scene.status["failed"] == 1
    events = [text.split()[0] for text in scene.events("j")]
    assert events == ["SuccessfulCreate", "SuccessfulDelete", "DeadlineExceeded"]


def test_a_suspended_job_has_no_pods_until_it_is_resumed() -> None:
    scene = Jobs(suspend=True)
    assert scene.list("pods") == []
    assert scene.conditions() == [("Suspended", "JobSuspended")]
    assert "startTime" not in scene.status
    scene.change("jobs", "default/j", ("spec", "suspend"), False)
    scene.run(1)
    scene.end_all()
    assert [type_ for type_, _ in scene.conditions()] == ["SuccessCriteriaMet", "Complete"]
    assert [text.split()[0] for text in scene.events("j")] == [
        "Suspended",
        "SuccessfulCreate",
        "Resumed",
        "Completed",
    ]


def test_suspending_deletes_running_pods_without_failing_the_job() -> None:
    scene = Jobs()
    assert "startTime" in scene.status
    scene.change("jobs", "default/j", ("spec", "suspend"), True)
    scene.run(3)
    assert scene.running() == []
    assert "startTime" not in scene.status


def test_indexed_job_gives_each_pod_its_index() -> None:
    scene = Jobs(completions=3, parallelism=3, completionMode="Indexed")
    pods = scene.list("pods")
    assert sorted(pod["metadata"]["generateName"] for pod in pods) == ["j-0-", "j-1-", "j-2-"]
    assert [pod["spec"]["hostname"] for pod in pods] == ["j-0", "j-1", "j-2"]
    assert pods[1]["spec"]["containers"][0]["env"][0]["name"] == "JOB_COMPLETION_INDEX"
    scene.end(key_of(pods[1]), 1)
    scene.end(key_of(pods[0]))
    scene.run(20)
    assert scene.status["completedIndexes"] == "0"
    again = [pod for pod in scene.list("pods") if name_of(pod).startswith("j-1-")]
    assert len(again) == 2
    scene.end_all()
    assert scene.status["completedIndexes"] == "0-2"
    assert scene.conditions()[-1][0] == "Complete"


def test_shrinking_an_indexed_job_ignores_the_removed_indexes() -> None:
    scene = Jobs(completions=3, parallelism=3, completionMode="Indexed")
    first, _, last = scene.list("pods")
    scene.end(key_of(first))
    scene.end(key_of(last))
    scene.run(3)
    assert scene.status["completedIndexes"] == "0,2"
    scene.change(
        "jobs",
        "default/j",
        ("spec",),
        {
            **scene.get("jobs", "default/j")["spec"],
            "completions": 1,
            "parallelism": 1,
        },
    )
    scene.run(3)
    assert (scene.status["completedIndexes"], scene.status["succeeded"]) == ("0", 1)


def test_backoff_limit_per_index_fails_individual_indexes() -> None:
    scene = Jobs(
        completions=2,
        parallelism=2,
        completionMode="Indexed",
        backoffLimitPerIndex=0,
        maxFailedIndexes=1,
    )
    scene.end_all(1)
    scene.run(3)
    assert scene.status["failedIndexes"] == "0,1"
    assert scene.conditions()[-1] == ("Failed", "MaxFailedIndexesExceeded")


def rule(action: str, **on: Any) -> dict[str, Any]:
    return {"rules": [{"action": action, **on}]}


def test_failure_policy_can_fail_a_job() -> None:
    codes = {"operator": "In", "values": [42]}
    scene = Jobs(podFailurePolicy=rule("FailJob", onExitCodes=codes))
    (key,) = scene.running()
    scene.end_all(42)
    assert scene.conditions()[-1] == ("Failed", "PodFailurePolicy")
    text = scene.status["conditions"][-1]["message"]
    assert text == (
        f"Container c for pod {key} failed with exit code 42 matching FailJob rule at index 0"
    )


def test_a_failure_policy_can_ignore_a_failure() -> None:
    """An ignored failure is not counted, but the next pod is still delayed by 10 seconds."""
    codes = {"operator": "In", "values": [42]}
    scene = Jobs(podFailurePolicy=rule("Ignore", onExitCodes=codes), backoffLimit=0)
    scene.end_all(42)
    assert scene.conditions() == []
    assert "failed" not in scene.status
    scene.run(10)
    scene.end_all()
    assert scene.conditions()[-1][0] == "Complete"


def test_container_restarts_count_as_failures() -> None:
    scene = Jobs(restartPolicy="OnFailure", backoffLimit=2)
    (key,) = scene.running()
    scene.ready(key)
    rows = [{"name": "c", "restartCount": 2, "state": {"running": {}}}]
    scene.change("pods", key, ("status", "containerStatuses"), rows)
    scene.change("pods", key, ("status", "conditions"), [])
    scene.run(3)
    assert scene.conditions() == [("FailureTarget", "BackoffLimitExceeded")]
    assert scene.get("pods", key)["metadata"]["deletionTimestamp"]


def test_a_finished_job_is_deleted_after_its_time_to_live() -> None:
    scene = Jobs(ttlSecondsAfterFinished=30)
    scene.end_all()
    scene.run(22)
    assert not scene.get("jobs", "default/j")["metadata"].get("deletionTimestamp")
    scene.run(10)
    assert scene.get("jobs", "default/j")["metadata"]["deletionTimestamp"]


@pytest.mark.parametrize("text", ["", "0", "0,1", "0-2", "0-2,4", "1,3,5-9"])
def test_index_ranges_round_trip_in_the_kubernetes_format(text: str) -> None:
    assert format_indexes(parse_indexes(text)) == text


def test_externally_managed_job_is_ignored() -> None:
    scene = Jobs(managedBy="example.com/other")
    scene.run(5)
    assert scene.list("pods") == []
    assert "status" not in scene.get("jobs", "default/j")


def test_a_success_policy_ends_a_job_early() -> None:
    rules = {"rules": [{"succeededIndexes": "0", "succeededCount": 1}]}
    scene = Jobs(completionMode="Indexed", completions=3, parallelism=3, successPolicy=rules)
    first = next(
        pod
        for pod in scene.list("pods")
        if pod["metadata"]["annotations"]["batch.kubernetes.io/job-completion-index"] == "0"
    )
    scene.change("pods", key_of(first), ("status",), {"phase": "Succeeded"})
    scene.run(5)
    assert scene.conditions()[0] == ("SuccessCriteriaMet", "SuccessPolicy")
    held = scene.status["conditions"][0]
    assert held["message"] == "Matched rules at index 0"


def test_container_restarts_exhaust_the_backoff_limit() -> None:
    scene = Jobs(restartPolicy="OnFailure", backoffLimit=2)
    key = key_of(scene.list("pods")[0])
    scene.ready(key, ready=False)
    for count, over in ((1, False), (2, True)):
        status = scene.get("pods", key)["status"]
        counted = {**status, "containerStatuses": [{"name": "c", "restartCount": count}]}
        scene.change("pods", key, ("status",), counted)
        scene.run(3)
        assert bool(scene.conditions()) is over
    assert scene.conditions()[0] == ("FailureTarget", "BackoffLimitExceeded")


def test_a_job_adopts_the_pods_that_it_selects() -> None:
    scene = Jobs(parallelism=1)
    metadata = {"name": "left", "labels": {"app": "web"}}
    scene.make({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": {}})
    scene.ready("default/left")
    scene.run(3)
    assert scene.running() == ["default/left"]
    adopted = scene.get("pods", "default/left")["metadata"]
    assert adopted["ownerReferences"][0]["name"] == "j"
    assert adopted["finalizers"] == ["batch.kubernetes.io/job-tracking"]
