"""A kubelet: keep each pod's containers running, act on their probes, and report the status."""

from kubelab import diy


def should_run(pod, container):
    """Check whether a container is running, or should be started sooner or later."""
    if container["state"] != "exited":
        return True
    policy = pod["spec"]["restartPolicy"]
    return policy == "Always" or (policy == "OnFailure" and container["exitCode"] != 0)


def get_backoff_seconds(container):
    restarts = container["restartCount"]
    return min(10 * 2 ** (restarts - 1), 300) if restarts else 0


def get_phase(pod, containers):
    if any(container["state"] == "waiting" for container in containers):
        return "Pending"
    if any(should_run(pod, container) for container in containers):
        return "Running"
    return "Failed" if any(container["exitCode"] for container in containers) else "Succeeded"


def was_reported_ready(pod, container):
    return any(
        status["ready"] and status["containerID"].endswith(container["id"])
        for status in pod["status"].get("containerStatuses", [])
    )


class SimpleKubelet(diy.Kubelet):
    def __init__(self):
        # Both are keyed by container ID and kind of probe, so a restarted container starts afresh.
        self.failures = {}
        self.results = {}

    def sync_pod(self, pod, containers):
        ready = []
        for container in containers:
            if container["state"] == "waiting":
                self.start_container(container)
            elif container["state"] == "exited":
                is_due = self.now >= container["finishedAt"] + get_backoff_seconds(container)
                if should_run(pod, container) and is_due:
                    self.start_container(container)
            elif not self.results.get((container["id"], "livenessProbe"), True):
                self.stop_container(container)
            elif self.is_ready(pod, container):
                ready.append(container["name"])
        return {"phase": get_phase(pod, containers), "ready": ready}

    def is_ready(self, pod, container):
        if "readinessProbe" not in container["spec"]:
            return True
        # After the kubelet restarts, the last reported status stands until a probe overrules it.
        # Otherwise, every pod on the node would briefly drop out of its Services.
        default = was_reported_ready(pod, container)
        return self.results.get((container["id"], "readinessProbe"), default)

    def on_probe(self, pod, container, kind, success):
        key = (container["id"], kind)
        self.failures[key] = 0 if success else self.failures.get(key, 0) + 1
        if success or self.failures[key] >= container["spec"][kind]["failureThreshold"]:
            self.results[key] = success
