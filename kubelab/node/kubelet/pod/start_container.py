"""Start a container: pull its image, configure, create and start it, and run its postStart hook.

Each step starts when the previous one completes. If a step fails, the container gets a waiting
reason in the pod's status. Either way, the pod worker then moves on to the next container.

Upstream: startContainer in pkg/kubelet/kuberuntime/kuberuntime_container.go.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from kubelab.api import quantity
from kubelab.api.helpers.marks import is_mark
from kubelab.api.objects import EMPTY, NOTHING, Obj, annotations_of, get
from kubelab.node.kubelet import usage
from kubelab.node.kubelet.images.image_manager import PullFailure
from kubelab.node.kubelet.pod import container_actions, env, lifecycle_hooks, security_context
from kubelab.node.kubelet.prober import targets
from kubelab.node.kubelet.volume import contents
from kubelab.node.runtime.cri.api import CallResult, ContainerConfig
from kubelab.node.runtime.filesystem.refusals import record_refusal

if TYPE_CHECKING:
    from kubelab.node.kubelet.pod.pod_worker import PodWorker

# The number of dead instances to keep for each container, so that its last exit is visible.
MAX_DEAD_CONTAINERS = 1
CREATED, STARTED = "Container created", "Container started"


def is_one_off(spec: Obj, container: Obj) -> bool:
    """Check whether a container runs a command that is not restarted and shows no sign of
    serving.
    """
    signs = ("ports", "livenessProbe", "readinessProbe", "startupProbe", "restartPolicy")
    return (
        spec.get("restartPolicy", "Always") != "Always"
        and bool(container.get("command") or container.get("args"))
        and not any(container.get(field) for field in signs)
    )


class ContainerStarter:
    """Starts the containers of one pod, one at a time."""

    def __init__(self, worker: PodWorker) -> None:
        self.worker = worker
        self.name = ""
        self.container: Obj = EMPTY
        self.field_path = ""
        self.container_id = ""
        # Image volumes that still have to be checked or pulled.
        self.mounted: list[Obj] = []
        # The error message of a failed postStart hook.
        self.problem = ""

    def begin(self, name: str) -> None:
        """Start the container with the given name."""
        worker = self.worker
        entry = container_actions.find_container(worker.pod, name)
        assert entry is not None
        self.name, (self.container, self.field_path) = name, entry
        worker.kubelet.note(pod=worker.key, starts=name)
        self.mounted = contents.get_image_volumes(worker.pod, self.container)
        if worker.kubelet.objects.fetch(
            worker, contents.pull_secrets(worker.pod), "starting.on_pull_secrets_fetched"
        ):
            self.on_pull_secrets_fetched()

    def build_config_for(self, name: str) -> ContainerConfig:
        """Return the runtime configuration for the named container. Raises ConfigError."""
        entry = container_actions.find_container(self.worker.pod, name)
        assert entry is not None
        self.name, (self.container, self.field_path) = name, entry
        return self.build_config()

    def on_pull_secrets_fetched(self) -> None:
        """Start pulling images, even if a pull secret is missing."""
        self.on_volume_image_ready(CallResult(True))

    def _report_pull_failure(self, failure: PullFailure) -> None:
        """Record why there is no image and, after a failed pull, which secrets are missing."""
        worker = self.worker
        refs = contents.pull_secrets(worker.pod)
        missing = [ref.name for ref in refs if worker.kubelet.objects.get_known(ref) is None]
        if missing and failure.reason == "ErrImagePull":
            text = (
                f"Unable to retrieve some image pull secrets ({', '.join(missing)}); "
                "attempting to pull the image may not succeed."
            )
            worker.record_event("Warning", "FailedToRetrieveImagePullSecret", text)
        worker.record_start_failure(self.name, failure.reason, failure.message, failure.retry_ns)

    def on_volume_image_ready(self, answer: CallResult) -> None:
        """Ensure the next image volume, or the container's own image once those are done."""
        worker, failure = self.worker, answer.value
        if not answer.ok and isinstance(failure, PullFailure):
            self._report_pull_failure(failure)
        elif self.mounted:
            wanted = self.mounted.pop(0)
            worker.kubelet.images.ensure_image_exists(
                worker, wanted, "", "starting.on_volume_image_ready"
            )
        else:
            worker.kubelet.images.ensure_image_exists(
                worker, self.container, self.field_path, "starting.on_image_ready"
            )

    def on_image_ready(self, answer: CallResult) -> None:
        """Fetch the objects for the container's environment, or report an image failure."""
        worker = self.worker
        if not answer.ok:
            failure = answer.value
            if isinstance(failure, PullFailure):
                if failure.reason != "ImagePullBackOff":
                    text = f"Error: {failure.reason}"
                    worker.record_event("Warning", "Failed", text, self.field_path)
                self._report_pull_failure(failure)
            else:
                worker.record_start_failure(self.name, "ImageInspectError", answer.error)
            return
        refs = env.get_referenced_objects(worker.pod, self.container)
        if worker.kubelet.objects.fetch(worker, refs, "starting.on_env_objects_fetched"):
            self.on_env_objects_fetched()

    def on_env_objects_fetched(self) -> None:
        """Create the container, now that the objects for its environment are available."""
        worker = self.worker
        sandbox = worker.sandbox
        try:
            image = worker.kubelet.runtime.images.get(self.container["image"])
            security_context.verify_run_as_non_root(worker.pod, self.container, image)
            config = self.build_config()
        except env.ConfigError as error:
            if isinstance(error, security_context.NonRootError):
                name, kubelet = self.container["image"], worker.kubelet
                record_refusal(kubelet, worker.key, self.name, error.cause, name, user=error.user)
            worker.record_event("Warning", "Failed", f"Error: {error}", self.field_path)
            worker.record_start_failure(self.name, "CreateContainerConfigError", str(error))
            return
        assert sandbox is not None
        worker.copies.record_container(self.container)
        worker.kubelet.cri(
            worker, "starting.on_container_created", "create_container", sandbox.id, config
        )

    def build_config(self) -> ContainerConfig:
        """Build the container's runtime configuration. Raises ConfigError."""
        worker, container = self.worker, self.container
        kubelet = worker.kubelet
        variables = env.make_environment(
            worker.pod,
            container,
            kubelet.services,
            kubelet.objects,
            worker.mounting.get_downward_api_values(),
            kubelet.runtime.disk,
            kubelet.service_links.get_variables(worker.pod, kubelet.services),
        )
        device_variables = worker.preparing.get_device_env(container)
        if device_variables:
            variables = tuple({**dict(variables), **device_variables}.items())
        environment = dict(variables)
        newest = worker.get_latest_containers().get(self.name)
        allocated, _ = worker.resizing.resources_of(container)
        limit = get(allocated, "limits", "memory")
        image = kubelet.runtime.images.get(container["image"])
        user = security_context.get_container_user(worker.pod, container, image)
        command, args = container.get("command") or (), container.get("args") or ()
        if is_redacted := any(map(is_mark, (*command, *args))):
            command = args = ()
        return ContainerConfig(
            name=self.name,
            image=container["image"],
            attempt=newest.attempt + 1 if newest is not None else self._get_initial_attempt(),
            command=tuple(env.expand_variables(word, environment) for word in command),
            args=tuple(env.expand_variables(word, environment) for word in args),
            is_redacted=is_redacted,
            env=variables,
            mounts=contents.build_mounts(
                worker.pod,
                env.expand_sub_paths(container, environment),
                worker.mounting.places,
                worker.mounting.get_downward_api_values().allocatable,
            ),
            ports=tuple(
                (port["containerPort"], port.get("protocol", "TCP"))
                for port in get(container, "ports", default=NOTHING)
            ),
            asked_ports=targets.get_undeclared_ports(worker.pod, container),
            apparmor=security_context.get_apparmor_profile(worker.pod, container),
            seccomp=security_context.get_seccomp_profile_path(worker.pod, container),
            memory_limit_bytes=quantity.to_whole_units(limit) if limit is not None else 0,
            read_only_root=bool(
                get(container, "securityContext", "readOnlyRootFilesystem", default=False)
            ),
            working_dir=container.get("workingDir", ""),
            stop_signal=get(container, "lifecycle", "stopSignal", default=""),
            message_path=container.get("terminationMessagePath") or "/dev/termination-log",
            stdin=bool(container.get("stdin")),
            stdin_once=bool(container.get("stdinOnce")),
            tty=bool(container.get("tty")),
            finite=self._runs_to_completion(),
            one_off=is_one_off(worker.pod["spec"], container)
            or "helm.sh/hook" in annotations_of(worker.pod),
            is_ephemeral=container in worker.pod["spec"].get("ephemeralContainers", ()),
            target=container.get("targetContainerName", ""),
            cpu=usage.get_cpu_config(worker, allocated),
            user=(user["uid"], user["gid"], tuple(user["supplementalGroups"])),
            capabilities=security_context.get_capabilities(container),
            privileged=security_context.is_privileged(container),
            pod_memory_limit_bytes=contents.get_pod_memory_limit(worker.resizing.pod),
        )

    def _runs_to_completion(self) -> bool:
        """Check whether the container is expected to exit, as an init container or part of a
        Job.
        """
        pod, container = self.worker.pod, self.container
        owners = get(pod, "metadata", "ownerReferences", default=NOTHING)
        if container in container_actions.init_containers(pod):
            return not container_actions.is_sidecar(container)
        return any(owner["kind"] == "Job" for owner in owners)

    def _get_initial_attempt(self) -> int:
        """Return the attempt number for a container that is not in the runtime, from the pod's
        status.
        """
        if self.name in self.worker.resetting.attempts:
            return self.worker.resetting.attempts[self.name]
        status = self.worker.writer.status
        for field in ("containerStatuses", "initContainerStatuses"):
            for row in get(status, field, default=NOTHING):
                if row["name"] == self.name and row.get("containerID"):
                    return int(row.get("restartCount", 0)) + 1
        return 0

    def on_container_created(self, answer: CallResult) -> None:
        """Start the container after it has been created."""
        worker = self.worker
        if not answer.ok:
            worker.record_event("Warning", "Failed", f"Error: {answer.error}", self.field_path)
            worker.record_start_failure(self.name, "CreateContainerError", answer.error)
            return
        self.container_id = answer.value
        worker.record_event("Normal", "Created", CREATED, self.field_path)
        worker.kubelet.cri(worker, "starting.on_container_started", "start_container", answer.value)

    def on_container_started(self, answer: CallResult) -> None:
        """Handle the result of starting the container, and run its postStart hook."""
        worker = self.worker
        if not answer.ok:
            worker.record_event("Warning", "Failed", f"Error: {answer.error}", self.field_path)
            worker.record_start_failure(self.name, "RunContainerError", answer.error, 1_000_000_000)
            return
        worker.waiting.pop(self.name, None)
        worker.release(f"start/{self.name}")
        worker.mark_started(self.name)
        worker.record_event("Normal", "Started", STARTED, self.field_path)
        worker.record_progress()
        usage.apply_annotations(worker)
        self._remove_dead_containers()
        hook = get(self.container, "lifecycle", "postStart")
        record = worker.get_latest_containers().get(self.name)
        if hook is not None and record is not None and record.state == "running":
            lifecycle_hooks.run_hook(
                worker, hook, self.container, record, "starting.on_post_start_done"
            )
            return
        self._finish()

    def on_post_start_done(self, answer: CallResult) -> None:
        """Handle the result of the postStart hook, killing the container if it failed."""
        worker = self.worker
        worker.release(f"hook/{self.name}")
        if lifecycle_hooks.is_success(answer):
            self._finish()
            return
        worker.record_event(
            "Warning", "FailedPostStartHook", "PostStartHook failed", self.field_path
        )
        hook = self.container["lifecycle"]["postStart"]
        self.problem = lifecycle_hooks.format_failure_message(worker, hook, self.container, answer)
        record = worker.get_latest_containers().get(self.name)
        if record is not None:
            worker.stopping.record_kill(
                record, "postStart", lifecycle_hooks.summarize_failure(answer)
            )
            worker.stopping.decision = worker.decide("kill-after-hook", container=self.name)
            worker.stopping.begin(
                record,
                "FailedPostStartHook",
                worker.stopping.get_grace_period_seconds(),
                "starting.on_killed_after_hook",
            )

    def on_killed_after_hook(self, *_: Any) -> None:
        """Report the hook's failure after the container has been killed."""
        self.worker.record_start_failure(self.name, "PostStartHookError", self.problem)

    def _finish(self) -> None:
        self.worker.report_status()
        self.worker.advance()

    def _remove_dead_containers(self) -> None:
        """Remove dead containers beyond the number that is kept."""
        worker = self.worker
        same = [record for record in worker.get_container_statuses() if record.name == self.name]
        for record in same[: max(0, len(same) - 1 - MAX_DEAD_CONTAINERS)]:
            worker.kubelet.cri(
                worker, "starting.on_container_removed", "remove_container", record.id
            )

    def on_container_removed(self, answer: CallResult) -> None:
        """Ignore the response to removing a dead container."""
