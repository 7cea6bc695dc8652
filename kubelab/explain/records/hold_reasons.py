"""Every reason for which a component holds something up, with the words that explain it.

The texts are templates (see `sim/templates.py`) for a hold's values. They can also use `{subject}`
and `{on}`, which name an object with its kind, and `{who}`, which names the holder. The comment
above a row lists the values that its texts leave out, and what the hold waits on.

`tests/explain/hold_checker.py` has a predicate for each reason, which must be true while it lasts.
"""

from __future__ import annotations

from enum import Enum, auto
from typing import NamedTuple

from kubelab.explain.captions import add_cause
from kubelab.sim.records.reason_names import Reason


class Telling(Enum):
    """When the start of a hold is a milestone. Any hold can also explain a long pause."""

    # It shapes a story, however briefly it lasts. The others must outlast their wave.
    ALWAYS = auto()
    IF_LASTING = auto()
    # It blocks, and has no end that a countdown could show.
    IF_OPEN = auto()
    # It is too short for a countdown. Its sentence includes its rule.
    IF_SHORT = auto()
    # A pod's status or a rejected request already tells it, or it only restates another hold.
    NEVER = auto()


class HoldReason(NamedTuple):
    """How to explain one reason.

    Attributes:
        label: The short name, for the time track and a countdown.
        state: A clause about the subject, without a final period.
        purpose: What follows "The kubelet waits 20 s". It fits several subjects at once.
        rule: The rule of Kubernetes behind the hold, as a sentence.
        remedy: What ends the hold, if that is certain.
        blocks: Whether the subject falls short of its desired state. A schedule does not block.
        recurs: Whether its time can be set again forever, so that a story can end on it.
        is_retry: Whether it is a back-off after a failure.
        telling: When it gets a chapter of its own.
        setting: The value that its rule quotes. A wait with another such value is told again.
        lag_seconds: How long after the time that it names its holder acts. No countdown shows this.
        countdown: How to say how much of it is left.
        because: The clause that says why the subject is in that state, if it needs one.
    """

    label: str
    state: str
    purpose: str
    rule: str = ""
    remedy: str = ""
    blocks: bool = True
    recurs: bool = False
    is_retry: bool = False
    telling: Telling = Telling.IF_OPEN
    setting: str = ""
    lag_seconds: int = 0
    countdown: str = "{left} left"
    because: str = ""

    @property
    def sentence(self) -> str:
        return add_cause(self.state, self.because)


# The first probe comes with the first period that ends after the delay, which can be much later.
FIRST_PROBE = "first probe in {left}, set by periodSeconds"


# Why a container survives its stop signal, by the signal's outcome (see `runtime/signals.py`).
SURVIVALS = {
    "dropped": "{program} is process 1 and has no handler for {signal}",
    "deferred": "{program} runs its trap for {signal} only after its current command",
    "ignored": "{program} ignores {signal}",
    "handled": "{program} handles {signal} without exiting in time",
}

# The reasons for which an object that has been deleted stays in the store.
DELETION_HOLDS = (
    Reason.FINALIZERS,
    Reason.BUILT_IN_FINALIZER,
    Reason.IN_USE,
    Reason.DEPENDENTS,
    Reason.CUSTOM_RESOURCES,
)


def _retry(
    sentence: str,
    rule: str = "Repeated failures are retried slowly.",
    *,
    telling: Telling = Telling.IF_OPEN,
    because: str = "",
) -> HoldReason:
    purpose = "before it tries again"
    return HoldReason(
        "Back-off",
        sentence,
        purpose,
        rule,
        recurs=True,
        is_retry=True,
        telling=telling,
        because=because,
    )


def _timer(
    label: str,
    sentence: str,
    purpose: str,
    rule: str = "",
    *,
    recurs: bool = False,
    setting: str = "",
) -> HoldReason:
    return HoldReason(label, sentence, purpose, rule, blocks=False, recurs=recurs, setting=setting)


HOLD_REASONS: dict[str, HoldReason] = {
    # Any controller. The subject is the object that it reconciles.
    # `code` is the HTTP status.
    Reason.REFUSED: _retry(
        "a request for {subject} is refused: {message:…}", telling=Telling.NEVER
    ),
    # `message` and `code` describe the failed request, if there was one.
    Reason.RETRY: _retry("{who} keeps failing to reconcile {subject}", telling=Telling.NEVER),
    Reason.REQUEUE: _timer(
        "Requeue", "{who} will reconcile {subject} again", "before it reconciles again", recurs=True
    ),
    # Workloads.
    # A Deployment waits on its new ReplicaSet.
    Reason.MAX_UNAVAILABLE: HoldReason(
        "maxUnavailable",
        "{subject} keeps its remaining old pods",
        "for new pods to become available",
        telling=Telling.ALWAYS,
        because="{least} must be available ({limits})",
    ),
    # On an old pod.
    Reason.RECREATE: HoldReason(
        "Recreate",
        "{subject} starts no new pod until all the old ones have stopped (Recreate)",
        "for the old pods to stop",
        "With the Recreate strategy, old and new pods never run together.",
        telling=Telling.ALWAYS,
    ),
    Reason.PAUSED: HoldReason(
        "Paused",
        "the rollout of {subject} is paused",
        "for the rollout to be resumed",
        remedy="Resume it with kubectl rollout resume.",
    ),
    Reason.PROGRESS_DEADLINE: _timer(
        "Deadline",
        "{subject} has {seconds} s to make progress (progressDeadlineSeconds)",
        "for the rollout's progress deadline",
        recurs=True,
    )._replace(lag_seconds=1),
    Reason.MIN_READY_SECONDS: HoldReason(
        "minReadySeconds",
        "a pod of {subject} is available only after it has been Ready for {seconds} s",
        "for new pods to stay Ready (minReadySeconds)",
        "A pod counts as available after it has been Ready for {seconds} s.",
        setting="seconds",
    ),
    Reason.ORDERED: HoldReason(
        "In order",
        "{subject} goes no further until {on} is Ready",
        "for the previous pod to be Ready",
        "A StatefulSet handles its pods in order, one at a time.",
        telling=Telling.ALWAYS,
    ),
    Reason.ORDERED_REMOVAL: HoldReason(
        "In order",
        "{subject} goes no further until {on} is gone",
        "for the previous pod to be gone",
        "A StatefulSet removes its pods one at a time, starting with the last.",
        telling=Telling.ALWAYS,
    ),
    Reason.NAME_TAKEN: HoldReason(
        "Name taken",
        "{subject} cannot replace {on} until the old pod of that name is gone",
        "for the old pod to give up its name",
        "A StatefulSet never has two pods with the same name.",
    ),
    Reason.OLD_CLAIM: HoldReason(
        "Old claim",
        "{subject} cannot start pod {pod} until the old {on} is gone",
        "for an old claim to be deleted",
    ),
    Reason.FAILED_DAEMON: _retry("the pods of {subject} keep failing on {node}"),
    Reason.JOB_BACK_OFF: HoldReason(
        "Back-off",
        "{subject} delays its next pod after {failed:failure} in a row",
        "for the Job's back-off to end",
        "The delay starts at 10 s and doubles with each failure, until a success resets it.",
    ),
    Reason.JOB_DEADLINE: _timer(
        "Job deadline",
        "{subject} may run for {seconds} s (activeDeadlineSeconds)",
        "for the Job's deadline",
        "The Job may run for {seconds} s (activeDeadlineSeconds).",
        setting="seconds",
    ),
    # A Job or a CronJob.
    Reason.SUSPENDED: _timer("Suspended", "{subject} is suspended", "to be resumed"),
    Reason.SCHEDULE: _timer(
        "Schedule",
        "{subject} runs on the schedule {schedule}",
        "for the next scheduled time",
        recurs=True,
    ),
    Reason.FORBID: HoldReason(
        "Forbid",
        "{subject} starts no Job while {on} is running (concurrencyPolicy is Forbid)",
        "for the previous Job to finish",
    ),
    Reason.TTL: _timer(
        "TTL",
        "{subject} is kept for {seconds} s after it finished (ttlSecondsAfterFinished)",
        "for the finished Job's TTL to expire",
        "Its ttlSecondsAfterFinished is {seconds}.",
        setting="seconds",
    ),
    # On a pod that is not Ready, if there is one. It blocks only a client that wants to evict.
    Reason.BUDGET: HoldReason(
        "Budget",
        "{subject} allows no eviction",
        "for more healthy pods",
        "An eviction is refused if it would leave too few healthy pods.",
        blocks=False,
        telling=Telling.ALWAYS,
        because="it requires {least:healthy pod} and has {healthy}",
    ),
    # Services.
    Reason.NO_MATCHING_PODS: HoldReason(
        "No pods",
        "{subject} has no endpoints",
        "for a pod that matches the selector",
        because="no pod matches {selector}",
    ),
    Reason.LOAD_BALANCER: HoldReason(
        "Cloud",
        "the cloud is creating a load balancer for {subject}",
        "for the cloud's load balancer",
    ),
    Reason.INGRESS_STATUS: _timer(
        "Status update",
        "{subject} gets its address at the controller's next status update",
        "before it publishes its address",
        "It updates the status of Ingresses every {seconds} s. Their rules do not wait for that.",
        setting="seconds",
    ),
    Reason.NO_FREE_ADDRESS: _retry("the cloud has no free address for {subject}"),
    # Claims and volumes.
    # On the StorageClass.
    Reason.NO_CLASS: HoldReason(
        "No class",
        "{subject} gets no volume",
        "for the StorageClass",
        remedy="Create {on}.",
        because="{on} does not exist",
    ),
    Reason.NO_VOLUME: HoldReason(
        "No volume",
        "no volume matches {subject}, and it has no StorageClass that could create one",
        "for a matching volume",
        remedy="Create a PersistentVolume that matches the claim.",
    ),
    Reason.NO_MATCH: HoldReason(
        "No volume",
        "{subject} fits no volume of its class: {message}",
        "for a matching volume",
        remedy="Create a PersistentVolume that matches the claim.",
    ),
    # On the PersistentVolume.
    Reason.NAMED_VOLUME: HoldReason(
        "No volume", "{subject} cannot be bound to {on}: {message}", "for the requested volume"
    ),
    Reason.FIRST_CONSUMER: _timer(
        "No consumer",
        "{subject} is bound only when a pod that uses it is scheduled (WaitForFirstConsumer)",
        "for a pod that uses the claim",
    ),
    Reason.PROVISIONER: HoldReason(
        "Provisioner",
        "{subject} has no volume",
        "for the provisioner",
        because="the provisioner {provisioner} has not created one",
    ),
    Reason.UNKNOWN_PROVISIONER: HoldReason(
        "Provisioner",
        "{subject} has no volume",
        "for the provisioner",
        because="kubelab does not simulate the provisioner {provisioner}",
    ),
    # On the StorageClass.
    Reason.NOT_PROVISIONED: HoldReason(
        "Provisioner",
        "{provisioner} refuses {subject}: {error}. {advice}",
        "for the provisioner",
    ),
    # A pod, on the pod that uses the volume or else on the volume.
    Reason.ATTACHED_ELSEWHERE: HoldReason(
        "Detach",
        "{subject} cannot use volume {volume}, which is still attached to {node}",
        "for the volume to be detached",
        "A ReadWriteOnce volume is attached to one node at a time.",
    ),
    # A PersistentVolume, on the node.
    Reason.UNMOUNT: HoldReason(
        "Unmount",
        "{subject} stays attached until {on} has unmounted it",
        "for the node to unmount the volume",
        "A volume is detached by force after 6 minutes if its node is not Ready.",
    ),
    # Deletions.
    # A claim on a pod, or a volume on its claim.
    Reason.IN_USE: HoldReason(
        "In use",
        "{subject} is not removed while {on} uses it",
        "until the storage is no longer in use",
        "A protection finalizer keeps storage Terminating for as long as it is in use.",
    ),
    Reason.DEPENDENTS: HoldReason(
        "Dependents",
        "{subject} is not removed until {on} is gone (foreground deletion)",
        "for the dependents to be deleted",
    ),
    Reason.FINALIZERS: HoldReason(
        "Finalizer",
        "{subject} is not removed while it has the finalizer {finalizers}",
        "for a finalizer to be removed",
        "The controller that added a finalizer must remove it.",
        "If no running controller handles it, remove the finalizer from metadata.finalizers.",
    ),
    Reason.BUILT_IN_FINALIZER: HoldReason(
        "Finalizer",
        "{subject} is not removed until Kubernetes has cleared its finalizer {finalizers}",
        "for a finalizer to be removed",
        "A built-in finalizer goes by itself once what it protects has been cleaned up.",
    ),
    # A CustomResourceDefinition, on one of its objects.
    Reason.CUSTOM_RESOURCES: HoldReason(
        "Cleanup",
        "{subject} is not removed until {on} is gone",
        "for its custom resources to be deleted",
        "The API server deletes all objects of a CustomResourceDefinition before the definition.",
    ),
    # On one of the objects.
    Reason.NAMESPACE_CONTENT: HoldReason(
        "Cleanup",
        "{subject} is not removed while it contains {on}",
        "before it checks the namespace again",
        recurs=True,
    ),
    # On the APIService.
    Reason.DISCOVERY: HoldReason(
        "Discovery",
        "{subject} is not removed",
        "for an aggregated API",
        "A namespace is removed only when every API has confirmed that it is empty.",
        "Repair or delete {on}.",
        because="{on} is unavailable",
    ),
    # Nodes.
    Reason.HEARTBEAT: HoldReason(
        "No heartbeat",
        "{subject} sends no heartbeats, and has a grace period of {seconds} s",
        "for a heartbeat from the silent node",
        "Until its grace period ends, the node still counts as Ready.",
    ),
    Reason.ALL_NODES_DOWN: HoldReason(
        "No evictions",
        "no pods are evicted from {subject}",
        "for any node to be Ready",
        "When all nodes fail at once, the fault is more likely in the control plane's network.",
        because="no node is Ready",
    ),
    Reason.ZONE_DOWN: HoldReason(
        "No evictions",
        "no pods are evicted from {subject}",
        "for more nodes to be Ready",
        because="most nodes of its small zone are not Ready",
    ),
    Reason.EVICTION_RATE: HoldReason(
        "Taint",
        "{subject} waits for its turn to be tainted NoExecute",
        "before it updates a node's taints",
        "Failed nodes are emptied one at a time.",
    ),
    Reason.UNTAINT: HoldReason(
        "Node check",
        "{subject} is Ready again, but keeps its taint until the next check",
        "before it removes the taint from a node that is Ready again",
    ),
    # A pod, on its node. `taints`.
    Reason.TOLERATION: HoldReason(
        "Toleration",
        "{subject} is not evicted yet",
        "for the pods' toleration to expire",
        "A pod stays on the tainted node until its tolerationSeconds ({seconds}) are over.",
        setting="seconds",
        because="it tolerates the taint of {on} for a while",
    ),
    # A pod, on its node.
    Reason.NODE_DELETED: HoldReason(
        "Pod GC",
        "{subject} is kept in case the deleted {on} comes back",
        "before it deletes the node's pods",
        "It keeps the pods that a node has left behind for a while, in case the node comes back.",
    ),
    Reason.NEXT_EVICTION: HoldReason(
        "Eviction",
        "{subject} is short of {resource}, so its kubelet may evict a pod at its next check",
        "for its next eviction check",
        "It evicts at most one pod in each check.",
        recurs=True,
    ),
    Reason.PRESSURE: HoldReason(
        "Pressure",
        "{subject} keeps {condition} for a while after the shortage has ended",
        "before it clears the pressure condition",
        "The evictionPressureTransitionPeriod keeps the condition from flapping.",
    ),
    Reason.RUNTIME: HoldReason(
        "No runtime",
        "the container runtime of {subject} does not respond",
        "for the container runtime to respond",
        "After 30 s without a response, its next status report says that the node is NotReady.",
    ),
    Reason.STATUS_REPORT: HoldReason(
        "Status report",
        "{subject} is reachable again, but has not reported its status yet",
        "for its next report of the node's status",
    ),
    Reason.SHUTDOWN: HoldReason(
        "Shutdown",
        "{subject} is shutting down, and stops its regular pods first",
        "before it terminates any critical pods",
        "The first part of a graceful shutdown is reserved for regular pods.",
    ),
    Reason.POWER_OFF: HoldReason(
        "Power-off", "{subject} is about to power off", "for the shutdown's grace period to end"
    ),
    # Pods without a node.
    Reason.SCHEDULING_GATES: HoldReason(
        "Gated",
        "{subject} is not scheduled while it has the scheduling gate {gates}",
        "for the scheduling gates to be removed",
        remedy="Remove the gate from spec.schedulingGates.",
    ),
    # `plugins` rejected it. On a claim, if that is what it lacks.
    Reason.UNSCHEDULABLE: HoldReason(
        "No node",
        "no node fits {subject}: {message:…}",
        "for a node that fits",
        telling=Telling.NEVER,
    ),
    Reason.SCHEDULER_ERROR: HoldReason(
        "Error",
        "the scheduler failed to place {subject}: {message:…}",
        "to try the pod again",
        telling=Telling.NEVER,
    ),
    Reason.VOLUME_BINDING: HoldReason(
        "Binding",
        "{subject} is not bound to {node} until {on} has a volume",
        "for the pod's claims to be bound",
        telling=Telling.NEVER,
    ),
    Reason.PERMIT: HoldReason(
        "Permit", "the plugin {plugin} has not permitted {subject} yet", "for a Permit plugin"
    ),
    # Pods on a node. A hold about one container has the value `container`.
    # On the node.
    Reason.NETWORK: HoldReason(
        "No network",
        "{subject} cannot start",
        "for the pod network",
        because="the network of {on} is not ready",
    ),
    Reason.NO_RUNTIME: HoldReason(
        "No runtime",
        "{subject} cannot be started or stopped while the container runtime of {on} is down",
        "for the container runtime to come back",
    ),
    # `volume`. On the claim, or on the ConfigMap or Secret that is missing.
    Reason.MOUNT: _retry(
        "{subject} cannot mount volume {volume}: {message:…}", telling=Telling.NEVER
    ),
    Reason.SANDBOX: _retry("{subject} gets no sandbox: {message:…}"),
    Reason.DEVICES: _retry("the devices of {subject} cannot be prepared: {message:…}"),
    Reason.PULLING: HoldReason(
        "Download",
        "{subject} waits for {image} to be pulled",
        "for an image to download",
        telling=Telling.NEVER,
    ),
    # `state` is the waiting reason in the pod's status.
    Reason.PULL_FAILED: _retry(
        "{subject} cannot start",
        telling=Telling.NEVER,
        because="{image} cannot be pulled: {message:…}",
    ),
    # `state` as above. On the ConfigMap or Secret, if one is missing.
    Reason.CANNOT_START: _retry(
        "container {container} of {subject} cannot start: {message:…}", telling=Telling.NEVER
    ),
    # `exit_reason` is Error, Completed or OOMKilled. `seconds` is the whole delay. If the kubelet
    # ended the container, it also has the values of "killed".
    Reason.CRASH_BACK_OFF: _retry(
        "container {container} of {subject} keeps exiting, most recently with code {exit_code}",
        "The delay before a restart doubles each time, up to 5 minutes.",
        telling=Telling.NEVER,
    ),
    # `killed_by` is liveness, startup or postStart. It lasts until an exit has another reason.
    Reason.KILLED: _timer(
        "Killed",
        "container {container} of {subject} was killed after its {killed_by} check: {message:…}",
        "for the container to restart",
    ),
    # The pod runs a component, such as a second scheduler. It may be Ready nevertheless.
    Reason.FORBIDDEN: HoldReason(
        "Forbidden",
        "{subject} cannot do its work",
        "for permission",
        telling=Telling.NEVER,
        because="the API server refuses its requests: {message:…}",
    ),
    Reason.INIT_CONTAINER: HoldReason(
        "Init",
        "{subject} starts no other container until its init container {container} has {goal}",
        "for an init container",
        "Init containers run one at a time, before the others.",
    ),
    Reason.OTHER_CONTAINERS: HoldReason(
        "Still running",
        "{subject} is not finished",
        "for the other containers to exit",
        "A pod ends only when all its containers have exited, apart from sidecars in "
        "initContainers.",
        because="container {container} still runs after {exited} has exited",
    ),
    Reason.HOOK: HoldReason(
        "Hook",
        "the {hook} hook of {subject} is running",
        "for the {hook} hook to finish",
        telling=Telling.IF_LASTING,
    ),
    Reason.PROBE_DELAY: HoldReason(
        "Probe delay",
        "{subject} is not Ready yet",
        "before the first {probe} probe",
        "Probes run at fixed intervals, but not in the first {seconds} s (initialDelaySeconds).",
        telling=Telling.IF_SHORT,
        setting="seconds",
        countdown=FIRST_PROBE,
        because="it gets no {probe} probe in its first {seconds} s (initialDelaySeconds)",
    ),
    Reason.LIVENESS_DELAY: _timer(
        "Probe delay",
        "{subject} gets no liveness probe in its first {seconds} s (initialDelaySeconds)",
        "before the first liveness probe",
        "Probes run at fixed intervals, but not in the first {seconds} s (initialDelaySeconds).",
        setting="seconds",
    )._replace(countdown=FIRST_PROBE),
    # The container is not ready or has not started, and stays so until a probe succeeds.
    Reason.PROBE_FAILS: HoldReason(
        "Probe",
        "{subject} fails its {probe} probe: {message:…}",
        "for the {probe} probe to succeed",
        "A pod is not Ready until its probes succeed.",
        telling=Telling.NEVER,
    ),
    # Its results count for nothing, so a pod with such a liveness probe can be Ready.
    Reason.PROBE_ERROR: HoldReason(
        "Probe",
        "the {probe} probe of {subject} cannot run: {message:…}",
        "for a {probe} probe that cannot run",
        "The kubelet counts neither a success nor a failure, and only records an Event.",
    ),
    # The failures so far have had no effect.
    Reason.FAILURE_THRESHOLD: HoldReason(
        "Probe",
        "{subject} has begun to fail its {probe} probe: {message:…}",
        "for more results of the {probe} probe",
        "It acts only after {threshold:failure} in a row (failureThreshold).",
        setting="threshold",
    ),
    Reason.SUCCESS_THRESHOLD: _timer(
        "Probe",
        "{subject} has yet to pass its {probe} probe {threshold} times in a row",
        "for more results of the {probe} probe",
        "A pod is Ready only after {threshold} successes in a row (successThreshold).",
        setting="threshold",
    ),
    Reason.NEXT_PROBE: _timer(
        "Probe",
        "{subject} gets a {probe} probe every {seconds} s",
        "for the next {probe} probe",
        "Probes run at fixed intervals.",
    ),
    Reason.READINESS_GATES: HoldReason(
        "Readiness gate", "{subject} is not Ready: {message:…}", "for a readiness gate"
    ),
    Reason.PROGRAM: _timer(
        "Program", "the program in {subject} has yet to {goal}", "for the program to {goal}"
    ),
    Reason.POD_DEADLINE: _timer(
        "Pod deadline",
        "{subject} may run for {seconds} s (activeDeadlineSeconds)",
        "for the pod's activeDeadlineSeconds",
    ),
    # `signal`, its `outcome` and the `program` that got it, which `{survival}` puts into words.
    Reason.GRACE_PERIOD: HoldReason(
        "Grace period",
        "container {container} of {subject} has not exited since it was told to stop",
        "for the grace period to end",
        "The container keeps running because {survival}, so SIGKILL is next.",
        setting="outcome",
    ),
    # Autoscalers.
    Reason.NEXT_CHECK: _timer(
        "Autoscaler",
        "{subject} checks its metrics every 15 s",
        "before it checks the metrics",
        recurs=True,
    ),
    Reason.STABILIZATION: HoldReason(
        "Stabilization",
        "{subject} keeps {current:replica}, although {proposed} would be enough",
        "before it scales",
        "It checks every 15 s, and scales down only after a stabilization window of {seconds} s.",
        setting="seconds",
    ),
    Reason.NO_METRICS: HoldReason(
        "No metrics",
        "{subject} cannot scale: {message:…}",
        "for usable metrics",
        telling=Telling.NEVER,
    ),
    # The subject has no kind.
    Reason.SCAN: _timer(
        "Node scan",
        "the cluster autoscaler has yet to look at the pending pods",
        "for its next scan",
        "It looks for pods that fit on no node every 10 s.",
    ),
    Reason.PROVISIONING: HoldReason(
        "Provisioning", "the cloud is starting {subject}", "for the cloud to start a node"
    ),
    Reason.UNNEEDED: _timer(
        "Unneeded node",
        "{subject} is removed once it has been unneeded for long enough",
        "before it removes a node",
        "A Ready node must be unneeded for 10 minutes, and no node may be added in that time.",
    ),
    # The control plane. The subject is the Lease.
    Reason.LEASE: HoldReason(
        "Lease",
        "{who} cannot take over until {subject} expires",
        "for the previous leader's Lease to expire",
        "Only the leader may act.",
    ),
    Reason.RENEWAL: HoldReason(
        "Renewal",
        "{who} cannot renew {subject}",
        "for a renewal of its Lease to succeed",
        "Without a renewal, it must stop.",
    ),
    # Only in a standalone etcd. The subject has no kind.
    Reason.ETCD_LEASE: _timer(
        "Lease TTL", "a lease in etcd is about to expire", "for a lease to expire"
    ),
}
