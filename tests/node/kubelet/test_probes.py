"""The timing, results and effects of probes."""

from __future__ import annotations

from typing import Any

from tests.node.kubelet.stub import Lab


def app(env: dict[str, object] | None = None, **more: Any) -> dict[str, Any]:
    """Return a container that runs the lab's HTTP server."""
    rows = [{"name": name, "value": str(value)} for name, value in (env or {}).items()]
    return {"name": "app", "image": "kubelab/http:1", "env": rows, **more}


HEALTHZ = {"httpGet": {"path": "/healthz", "port": 8080}}


def test_a_liveness_probe_that_never_succeeds_kills_at_30_s() -> None:
    """Probes are timed from the pod's first sync, so by default they fail at 10, 20 and 30 s."""
    lab = Lab()
    lab.pod(app({"FAIL_AFTER": 0}, livenessProbe=HEALTHZ))
    lab.run(65)
    text = "Liveness probe failed: HTTP probe failed with statuscode: 500"
    assert lab.happened("Unhealthy")[:3] == [
        (t, "Unhealthy", text) for t in (10.002, 20.002, 30.002)
    ]
    killed = [(t, message) for t, _, message in lab.happened("Killing")]
    message = "Container app failed liveness probe, will be restarted"
    assert killed == [(30.002, message), (60.002, message)]
    assert lab.states()[1:] == [
        (2.516, "Running 0 ready"),
        (30.21, "Running 1 ready"),
        (60.21, "Running 2 ready"),
    ]


def test_healthy_pod_is_ready_immediately() -> None:
    lab = Lab()
    lab.pod(app(readinessProbe=HEALTHZ))
    lab.run(20)
    assert lab.states()[1:] == [(2.516, "Running 0"), (2.518, "Running 0 ready")]


def test_initial_delay_postpones_readiness_to_the_next_period() -> None:
    lab = Lab()
    lab.pod(app(readinessProbe={**HEALTHZ, "initialDelaySeconds": 5}))
    lab.run(20)
    assert lab.states()[-1] == (12.516, "Running 0 ready")


def test_failed_readiness_probe_does_not_restart_the_container() -> None:
    lab = Lab()
    env = {"FAIL_AFTER": 15, "RECOVER_AFTER": 60}
    lab.pod(app(env, readinessProbe={**HEALTHZ, "periodSeconds": 5}))
    lab.run(90)
    assert [state for _, state in lab.states()[1:]] == [
        "Running 0",
        "Running 0 ready",
        "Running 0",
        "Running 0 ready",
    ]
    assert lab.happened("Killing") == []
    assert len(lab.happened("Unhealthy")) == 9


def test_startup_probe_suspends_the_other_probes() -> None:
    lab = Lab()
    startup = {"tcpSocket": {"port": 8080}, "periodSeconds": 5, "failureThreshold": 10}
    lab.pod(
        app(
            {"START_DELAY": 25}, startupProbe=startup, readinessProbe=HEALTHZ, livenessProbe=HEALTHZ
        )
    )
    lab.run(60)
    text = "Startup probe failed: dial tcp 10.244.1.2:8080: connect: connection refused"
    assert [message for _, _, message in lab.happened("Unhealthy")] == [text] * 5
    assert lab.states()[-1] == (30.004, "Running 0 ready")


def test_failed_startup_probe_restarts_the_container() -> None:
    lab = Lab()
    startup = {"httpGet": {"path": "/no", "port": 8080}, "periodSeconds": 2, "failureThreshold": 2}
    lab.pod(app(startupProbe=startup))
    lab.run(7)
    message = "Container app failed startup probe, will be restarted"
    assert lab.happened("Killing") == [(6.002, "Killing", message)]


def test_exec_probe_reports_its_output_and_can_time_out() -> None:
    lab = Lab()
    script = "touch /tmp/healthy; sleep 20; rm /tmp/healthy; sleep 600"
    lab.pod(
        {
            "name": "app",
            "image": "busybox:1",
            "command": ["sh", "-c", script],
            "livenessProbe": {"exec": {"command": ["cat", "/tmp/healthy"]}, "periodSeconds": 5},
            "readinessProbe": {"exec": {"command": ["sleep", "3"]}},
        }
    )
    lab.run(36)
    messages = [(t, message) for t, _, message in lab.happened("Unhealthy")]
    missing = "Liveness probe failed: cat: can't open '/tmp/healthy': No such file or directory"
    assert [t for t, message in messages if message == missing] == [25.004, 30.004, 35.004]
    slow = 'Readiness probe failed: command timed out: "sleep 3" timed out after 1s'
    assert (3.516, slow) in messages
    assert lab.happened("Killing")[0][0] == 35.004


def test_failed_liveness_probe_ends_a_pod_that_never_restarts() -> None:
    lab = Lab()
    lab.pod(app({"FAIL_AFTER": 0}, livenessProbe=HEALTHZ), restartPolicy="Never")
    lab.run(60)
    assert lab.happened("Killing") == [(30.002, "Killing", "Stopping container app")]
    assert lab.status()["phase"] == "Succeeded"
