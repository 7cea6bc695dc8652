"""Image pulls for containers: the pull policy, the pull queue and the backoff.

A pod worker requests an image and receives either its status or a failure with the waiting reason
and message for the pod's status. After each failure, the next attempt is delayed by 10, 20, 40 and
up to 300 seconds, separately for each pod and image.

A node pulls one image at a time unless the kubelet's configuration allows more. An image that was
pulled with a secret can be used only by pods that have the same secret.

Upstream: image_manager.go and pullmanager in pkg/kubelet/images.
"""

from __future__ import annotations

from collections import deque
from typing import TYPE_CHECKING, Any, NamedTuple

from kubelab.api.formats.durations import format_go
from kubelab.api.objects import Obj, get
from kubelab.node.kubelet.images import pull_secrets as credentials
from kubelab.node.kubelet.pod.backoff import Backoff
from kubelab.node.runtime import gaps, images, registry
from kubelab.node.runtime.cri.api import CallResult, ImageStatus
from kubelab.node.runtime.filesystem.refusals import Cause
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reason_names import Reason

if TYPE_CHECKING:
    from kubelab.node.kubelet.kubelet import Kubelet
    from kubelab.node.kubelet.pod.pod_worker import PodWorker

# How often a pod that is waiting for an image is synced.
RESYNC_NS = 10 * SECOND


class ImageRequest(NamedTuple):
    """A pod worker's request for a container image."""

    uid: str
    epoch: int
    container: str
    field_path: str
    image: str
    policy: str
    asked_ns: int
    reply: str
    # Whether this is new work rather than a background retry.
    awaited: bool
    # The credentials for the image's registry from the pod's pull secrets.
    credentials: tuple[str, ...]
    # The event that found the image missing. It is the pull's cause, however long the queue is.
    missed: int | None = None


class PullFailure(NamedTuple):
    """A failure to get an image: a waiting reason, a message and the delay before a retry."""

    reason: str
    message: str
    retry_ns: int


class ImagePuller:
    """Manages all image pulls for one kubelet."""

    def __init__(self, kubelet: Kubelet) -> None:
        self.kubelet = kubelet
        self.backoff = Backoff()
        self.line: deque[ImageRequest] = deque()
        self.looking: dict[int, ImageRequest] = {}
        # Pulled images whose status is being fetched, by call ID.
        self.fetched: dict[int, ImageRequest] = {}
        # Pulls in progress and their start times, by number.
        self.pulling: dict[int, tuple[ImageRequest, int]] = {}
        self.last_pull = 0
        # The end of any pull that was in progress when the node was instantiated.
        self.pulls_until = kubelet.since.pulls_until if kubelet.since is not None else 0
        self.errors: dict[str, str] = {}

    def ensure_image_exists(
        self, worker: PodWorker, container: Obj, field_path: str, reply: str
    ) -> None:
        """Ensure that an image exists, then call the worker's `reply` with its status or a
        Failure.
        """
        name = container["image"]
        policy = get(container, "imagePullPolicy", default="IfNotPresent")
        request = ImageRequest(
            worker.uid,
            worker.epoch,
            container["name"],
            field_path,
            name,
            policy,
            self.kubelet.now,
            reply,
            not self.kubelet.world.background,
            (),
        )
        try:
            name = images.with_default_tag(name)
        except images.InvalidName as error:
            text = (
                f'Failed to apply default image tag "{name}": '
                f'couldn\'t parse image name "{name}": {error}'
            )
            self._record_event(request, "Warning", "InspectFailed", text)
            self._fail_pull(request, "InvalidImageName", text)
            return
        key = self._get_backoff_key(request)
        if (
            key not in self.errors
            and "ImagePull" in worker.waiting.get(request.container, ("",))[0]
        ):
            # The failure was that of another image.
            worker.release(f"start/{request.container}")
        if self.backoff.get_remaining_ns_since_update(key, self.kubelet.now):
            self.kubelet.note(pull_backs_off=True)
        request = request._replace(credentials=credentials.lookup_credentials(worker, name))
        call = self._call_runtime("on_image_checked", "image_status", name)
        self.looking[call] = request

    def _call_runtime(self, reply: str, verb: str, *args: Any) -> int:
        return self.kubelet.call_runtime("", 0, f"images.{reply}", verb, args, ())

    def on_image_checked(self, answer: CallResult) -> None:
        """Apply the pull policy, now that it is known whether the node has the image."""
        request = self.looking.pop(next(iter(self.looking)))
        present = answer.value is not None
        name = request.image
        self.kubelet.note(container=request.container, image=name, present=present)
        if not answer.ok:
            text = f'Failed to inspect image "{name}": {answer.error}'
            self._fail_pull(request, "ImageInspectError", text)
        elif present and request.policy != "Always" and self._may_use(request, answer.value):
            self._record_event(request, "Normal", "Pulled", format_already_present_message(name))
            self._reply(request, answer)
        elif request.policy == "Never":
            text = f'Container image "{name}" is not present with pull policy of Never'
            if present:
                text = (
                    f'Container image "{name}" is present with pull policy of Never but does not '
                    "have the proper auth (image secret) that was used to pull the image"
                )
            self._record_event(request, "Warning", "ErrImageNeverPull", text)
            self._fail_pull(request, "ErrImageNeverPull", text)
        elif left := self.backoff.get_remaining_ns_since_update(
            self._get_backoff_key(request), self.kubelet.now
        ):
            self._report_backoff(request, left)
        else:
            self._record_event(request, "Normal", "Pulling", format_pulling_message(name))
            self.kubelet.note(pulls=True, policy=request.policy)
            if self._get_backoff_key(request) not in self.errors:
                self._hold(request, Reason.PULLING, "pull")
            self.line.append(request._replace(missed=self.kubelet.world.current))
            self.pull_next()

    def _may_use(self, request: ImageRequest, image: ImageStatus) -> bool:
        """Check whether the pod may use a cached image, which may have been pulled with a
        secret.
        """
        needed = self.kubelet.runtime.images.secured.get(image.name)
        return not needed or any(credential in needed for credential in request.credentials)

    def _report_backoff(self, request: ImageRequest, left_ns: int) -> None:
        """Report ImagePullBackOff instead of pulling.

        An Event is recorded on each 10-second sync, and once right after the first failure, when
        the pod's new sandbox triggers a sync.
        """
        key, text = self._get_backoff_key(request), f'Back-off pulling image "{request.image}"'
        wait_ns = self.backoff.wait_seconds(key) * SECOND
        passed_ns = wait_ns - left_ns
        if wait_ns == RESYNC_NS or passed_ns >= RESYNC_NS:
            self._record_event(request, "Normal", "BackOff", text)
            if request.field_path:
                self._record_event(request, "Warning", "Failed", "Error: ImagePullBackOff")
        self.kubelet.note(left_seconds=left_ns / SECOND, backoff_seconds=wait_ns / SECOND)
        message = f"{text}: ErrImagePull: {self.errors.get(key, '')}"
        next_ns = min(left_ns, RESYNC_NS - passed_ns % RESYNC_NS)
        self._fail_pull(request, "ImagePullBackOff", message, next_ns)

    def pull_next(self) -> None:
        """Start queued pulls, up to the limit on parallel pulls."""
        config = self.kubelet.config
        if self.kubelet.now < self.pulls_until:
            self.kubelet.after((self.pulls_until - self.kubelet.now) / SECOND, "pull_next")
            return
        max_pulls = (
            1 if config["serializeImagePulls"] else int(config["maxParallelImagePulls"] or 0)
        )
        while self.line and (not max_pulls or len(self.pulling) < max_pulls):
            request = self.line.popleft()
            self.last_pull += 1
            self.pulling[self.last_pull] = (request, self.kubelet.now)
            if request.awaited:
                # The previous pull may have been a background retry.
                self.kubelet.promote()
            name = images.with_default_tag(request.image)
            args, context = (name, request.credentials), (self.last_pull,)
            before = self.kubelet.because(request.missed)
            self.kubelet.call_runtime("", 0, "images.on_image_pulled", "pull_image", args, context)
            self.kubelet.because(before)

    def on_image_pulled(self, answer: CallResult, number: int) -> None:
        """Handle the result of a pull."""
        request, began_ns = self.pulling.pop(number)
        self.pull_next()
        now, name = self.kubelet.now, request.image
        self.kubelet.note(container=request.container, image=name)
        if worker := self.kubelet.workers.get(request.uid):
            worker.release("pull")
        if answer.ok:
            if worker:
                self.kubelet.note(pod=worker.key)
            status: ImageStatus = answer.value
            text = format_pulled_message(
                name, now - began_ns, now - request.asked_ns, status.size_bytes
            )
            self._record_event(request, "Normal", "Pulled", text)
            self.fetched[
                self._call_runtime("on_image_status", "image_status", images.with_default_tag(name))
            ] = request
            return
        self.errors[self._get_backoff_key(request)] = answer.error
        self.backoff.bump(self._get_backoff_key(request), now, now)
        self._record_event(
            request, "Warning", "Failed", f'Failed to pull image "{name}": {answer.error}'
        )
        self._fail_pull(request, "ErrImagePull", answer.error, SECOND)

    def on_image_status(self, answer: CallResult) -> None:
        """Pass the status of a pulled image to the worker."""
        self._reply(self.fetched.pop(next(iter(self.fetched))), answer)

    def forget_pod(self, uid: str) -> None:
        """Discard the pull failures of a removed pod."""
        self.backoff.remove_by_prefix(f"{uid}/")
        for key in [key for key in self.errors if key.startswith(f"{uid}/")]:
            del self.errors[key]

    def _get_backoff_key(self, request: ImageRequest) -> str:
        return f"{request.uid}/{request.image}"

    def _record_event(self, request: ImageRequest, type_: str, reason: str, message: str) -> None:
        worker = self.kubelet.workers.get(request.uid)
        if worker is not None and worker.epoch == request.epoch:
            worker.record_event(type_, reason, message, request.field_path)

    def _hold(self, request: ImageRequest, reason: str, slot: str, **details: object) -> None:
        worker = self.kubelet.workers.get(request.uid)
        if worker is not None and worker.epoch == request.epoch:
            worker.hold(reason, slot, container=request.container, image=request.image, **details)

    def _reply(self, request: ImageRequest, answer: CallResult) -> None:
        worker = self.kubelet.workers.get(request.uid)
        if worker is not None:
            self.kubelet.note(pod=worker.key)
            if answer.ok:
                worker.restarting.pull_failures.pop(request.container, None)
            worker.dispatch_response(request.epoch, request.reply, answer)

    def _fail_pull(
        self, request: ImageRequest, reason: str, message: str, retry_ns: int = 10 * SECOND
    ) -> None:
        key, now = self._get_backoff_key(request), self.kubelet.now
        failure = Obj(state=reason, message=self.errors.get(key, message))
        if key in self.errors and registry.is_doubtful_typo(images.parse(request.image)):
            failure = Obj(failure, refusal=gaps.build_gap(Cause.UNKNOWN_IMAGE, request.image))
        if worker := self.kubelet.workers.get(request.uid):
            worker.restarting.pull_failures[request.container] = Obj(image=request.image, **failure)
        self._hold(
            request,
            Reason.PULL_FAILED,
            f"start/{request.container}",
            until_ns=now + (self.backoff.get_remaining_ns_since_update(key, now) or retry_ns),
            **failure,
        )
        self._reply(request, CallResult(False, PullFailure(reason, message, retry_ns), message))


def format_already_present_message(name: str) -> str:
    """Return the Event message for an image that is already on the node."""
    return f'Container image "{name}" already present on machine and can be accessed by the pod'


def format_pulling_message(name: str) -> str:
    """Return the Event message for the start of a pull."""
    return f'Pulling image "{name}"'


def format_pulled_message(name: str, took_ns: int, waited_ns: int, size_bytes: int) -> str:
    """Return the Event message for a successful pull."""
    took, waited = (format_go(ns // 1_000_000 / 1000) for ns in (took_ns, waited_ns))
    return (
        f'Successfully pulled image "{name}" in {took} ({waited} including waiting). '
        f"Image size: {size_bytes} bytes."
    )
