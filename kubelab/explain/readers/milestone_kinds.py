"""Every kind of milestone, with its words and the rules for telling it.

The texts are templates (see `sim/templates.py`) for a milestone's values and its `{note}`.
`{actor}` names who acts, and `{v}` ends that verb. `{who}` names the subjects, and `{s}` ends their
verb. `{notes}` lists the notes of a chapter, `{nodes}` counts them if they are many, and `{total}`
adds them up. `{noun}` is the subject's kind. `{the_container}` names a container if its pod has
several.

A text can have cases. The first case that names a true value applies, and "" always does.
The plural cases are `several_subjects` and `several_notes`.
"""

from __future__ import annotations

from collections.abc import Mapping
from enum import Enum
from typing import NamedTuple

from kubelab.sim.tree import EMPTY

Text = str | Mapping[str, str]

USER, NETWORK, NODE = "user", "network", "node"
# A crowded story drops chapters up to MINOR_DETAIL, and an overfull one those up to DETAIL.
# A DECISION is the user's own, or changes how many pods or nodes there are or must be. It is never
# dropped.
MINOR_DETAIL, REPEATS, DETAIL, ESSENTIAL, DECISION = 8, 9, 13, 15, 16


class Row(NamedTuple):
    """How to tell one kind of milestone.

    Attributes:
        label: The short name on the time track.
        text: The title.
        why: The reason, if no decision gives one.
        preface: A sentence that precedes the reason.
        addendum: What follows the reason.
        uses_decision: False if the decision behind the write is about something else, as when one
            status report tells of a probe's result and of another container's exit.
        importance: The least important chapters are the first to be dropped from a long story.
        importance_for: The exceptions to that, by the kind of the subject.
        topic: `USER`, `NETWORK`, `NODE` or nothing.
        is_failure: Whether something went wrong, unless the value `is_success` is true.
        is_minor: Whether it is told only the first time.
        lists_notes: Whether milestones with different notes share a chapter.
        note_is_news: Whether a later one with another note is more than a repeat.
        is_cumulative: Whether a repeat adds to the earlier ones, and so does not happen "again".
        sums_up_round: Whether its repeat for the same pods stands for a whole round of a cycle.
        is_general: Whether `why` says more than an example if the recorded reasons differ.
        is_ageless: Whether it adds nothing to call the pod new.
        names_node: Whether the text names the node, so that its kubelet is just "the kubelet".
        is_policy: Whether `why` is how the built-in component decides, which another need not.
    """

    label: Text
    text: Text
    why: Text = ""
    preface: Text = ""
    addendum: Text = ""
    uses_decision: bool = True
    importance: int = ESSENTIAL
    importance_for: Mapping[str, int] = EMPTY
    topic: str = ""
    is_failure: bool = False
    is_minor: bool = False
    lists_notes: bool = False
    note_is_news: bool = True
    is_cumulative: bool = False
    sums_up_round: bool = False
    is_general: bool = False
    is_ageless: bool = False
    names_node: bool = False
    is_policy: bool = False


def choose_case(text: Text, values: Mapping[str, object]) -> str:
    """Return the name of the case that applies to some values."""
    if isinstance(text, str):
        return ""
    return next(filter(values.get, text), "")


def _user(label: Text, text: Text, why: Text = "") -> Row:
    row = Row(label, text, why, uses_decision=False, topic=USER, is_ageless=True)
    return row._replace(importance=DECISION)


_NODE_NAME = {"has_node": "With nodeName set, a pod bypasses the scheduler", "": ""}
_SCALING = Row(
    {"is_up": "Scaled up", "": "Scaled down"},
    {"is_up": "{actor} scale{v} {who} up to {note}", "": "{actor} scale{v} {who} down to {note}"},
    note_is_news=False,
    is_cumulative=True,
)


class MilestoneKind(Enum):
    """The ID of a milestone. Logic compares these, and only `titles.py` reads a row's words."""

    row: Row

    def __new__(cls, *fields: object) -> MilestoneKind:
        kind = object.__new__(cls)
        kind._value_, kind.row = len(cls.__members__), Row._make(fields)
        return kind

    # What the user does. An action that is not told by its write has the sentence of `c.tell`.
    ACTION = _user(
        {
            "cuts_power": "Power cut",
            "restores_power": "Power on",
            "stops_load": "Load stopped",
            "is_request": "Your action",
            "is_command": "Command",
            "halt": "Stop",
            "begin": "Start",
            "curl": "Request",
            "resolve": "Lookup",
            "write_file": "Edit",
            "offer": "Node group",
            "": "{verb}",
        },
        {"join": "You enlarge the cluster", "": "{narration}"},
    )
    USER_CREATED = _user("Create", "You create {who}")._replace(addendum=_NODE_NAME)
    USER_UPDATED = _user("Update", "You update {who}")
    USER_DELETED = _user("Delete", "You delete {who}")
    USER_EVICTED = _user("Evict", "You evict {who}")
    USER_FINALIZED = _user("Release", "You remove the finalizers of {who}")
    USER_CORDONED = _user("Cordon", "You cordon {who}")
    USER_UNCORDONED = _user("Uncordon", "You uncordon {who}")
    USER_TAINTED = _user("Taint", "You taint {who} with {taints}")
    USER_UNTAINTED = _user("Untaint", "You remove the taint {note} from {who}")
    USER_RESTARTED = _user("Restart", "You restart {who}")
    USER_ROLLED_BACK = _user("Roll back", "You roll back {who}")
    USER_SET_IMAGE = _user(
        "New image",
        "You set the image of {who} to {note}",
        {"changes": "Also changed: {changes}", "": ""},
    )
    USER_SCALED = _user(
        {"is_applied": "Apply", "": "Scale"},
        {
            "is_applied": "You apply a manifest that scales {who} to {note}",
            "": "You scale {who} to {note}",
        },
        {"is_applied": "The manifest overrides the cluster's replica count of {earlier}", "": ""},
    )
    USER_EDITED = _user(
        "Edit", {"changes": "You change {who}: {changes}", "": "You change {who}: the status"}
    )

    # Any object.
    CREATED = Row(
        "{noun} created",
        "{actor} create{v} {who}",
        importance_for={"VolumeAttachment": 1, "PersistentVolume": MINOR_DETAIL},
        addendum=_NODE_NAME,
    )
    DELETED = Row(
        {"is_terminating": "Terminating", "": "{noun} deleted"},
        "{actor} delete{v} {who}",
        importance_for={"VolumeAttachment": 3, "Node": DECISION},
        is_ageless=True,
    )
    REMOVED = Row(
        "{noun} removed",
        "{actor} remove{v} {who}",
        "Nothing holds up the deletion any longer",
        importance_for={"VolumeAttachment": 2},
    )
    UPDATED = Row("Updated", "{actor} update{v} {who}: {changes}")
    ADOPTED = Row("Adopted", "{actor} give{v} {who} to {note}")
    RELEASED = Row("Released", "{actor} release{v} {who} from {note}", importance=6)
    PHASE = Row("{note}", "{actor} mark{v} {who} as {note}")
    # Its words are those of the decision's row in `api/client/reasons.py`.
    DECIDED = Row("{label}", "{actor} {action}", importance=DECISION)
    # Its words are those of the hold's row in `hold_reasons.py`.
    HOLD = Row("{label}", "{state}", is_minor=True)

    # Workloads, claims and other kinds.
    SCALED = _SCALING._replace(
        importance=DECISION,
        addendum={"reads_usage": "The figures come from metrics-server", "": ""},
    )
    REPLICA_SET_SCALED = _SCALING._replace(is_minor=True)
    REUSED = Row("Reused", "{actor} reuse{v} {who}")
    STALLED = Row("Stalled", "{actor} report{v} {note} for {who}", "{message}", is_failure=True)
    MARKED_COMPLETE = Row("{noun} complete", "{actor} mark{v} {who} as Complete", "{message}")
    MARKED_FAILED = Row(
        "{noun} failed", "{actor} mark{v} {who} as Failed ({note})", "{message}", is_failure=True
    )
    NO_METRICS = Row("No metrics", "{who} cannot scale ({note})", "{message}", is_failure=True)
    METRICS = Row(
        "Metrics",
        "{who} has metrics now",
        "It can calculate how many pods are needed",
        uses_decision=False,
    )
    AT_MAXIMUM = Row(
        "At maximum",
        "{who} cannot add pods",
        "The metrics call for more, but maxReplicas is {note}",
        uses_decision=False,
        importance=DECISION,
    )
    ESTABLISHED = Row("Established", "{actor} begin{v} to serve {who}", "{message}")
    ADDRESS = Row("Address", "{actor} give{v} {who} the address {note}")
    NODE_SELECTED = Row(
        "Node chosen",
        {
            "several_subjects": "{actor} choose{v} {nodes} for {who}",
            "": "{actor} choose{v} {note} for the pod that uses {who}",
        },
        "Each pod goes to the node with the best score among those that fit it",
        importance=DETAIL,
        lists_notes=True,
        note_is_news=False,
        is_general=True,
        addendum="{placement}",
        is_policy=True,
    )
    CLAIM_BOUND = Row(
        "Bound",
        "{actor} bind{v} {who}",
        "A volume matches the claim, and is now reserved for it",
        addendum={"is_pending": "The status says Pending until the binder's next write", "": ""},
        uses_decision=False,
    )
    VOLUME_RELEASED = Row(
        "Released",
        "{actor} mark{v} {who} as Released",
        "Its claim was deleted, so its reclaim policy now applies",
        importance=6,
    )

    # A pod on its way to Ready.
    NO_NODE = Row(
        "No node",
        {"is_error": "{actor} fail{v} to place {who}", "": "{actor} find{v} no node for {who}"},
        {"is_error": "The error is: {rejections}", "": "Every node is ruled out: {rejections}"},
        uses_decision=False,
        is_failure=True,
        is_policy=True,
    )
    SCHEDULED = Row(
        "Scheduled",
        # "a and b go to x and y" would read as if a went to x.
        {
            "is_pinned": "{actor} assign{v} {who} to {nodes}",
            "several_notes": "{actor} spread{v} {who} across {nodes}",
            "": "{actor} assign{v} {who} to {note}",
        },
        {
            "is_decision_told": "The node was chosen earlier, and the pod only waited for its disk",
            "": "Each pod goes to the node with the best score among those that fit it",
        },
        importance=DETAIL,
        lists_notes=True,
        note_is_news=False,
        is_general=True,
        addendum={"is_decision_told": "", "": "{placement}"},
        is_policy=True,
    )
    BLOCKED = Row(
        "Blocked",
        "{actor} cannot start {who} yet",
        {"message": "{message}", "": "It waits for {need}"},
        is_minor=True,
    )
    IMAGE_PULL = Row(
        "Image pull",
        "{actor} pull{v} {notes}",
        {
            "is_cached": "The node has the image, but imagePullPolicy Always asks the registry "
            "again",
            "": "There is no local copy of the image to use",
        },
        importance=5,
        is_minor=True,
        lists_notes=True,
    )
    PULL_FAILED = Row(
        "Pull fails",
        "{actor} fail{v} to pull {note} for {who}",
        "{error}",
        uses_decision=False,
        is_failure=True,
        sums_up_round=True,
    )
    PULL_BACK_OFF = Row(
        "ImagePullBackOff",
        "{actor} put{v} {who} in ImagePullBackOff",
        "The delay before another pull doubles each time, up to 5 minutes",
        uses_decision=False,
        importance=11,
        is_minor=True,
    )
    CANNOT_START = Row(
        "Cannot start",
        "{actor} cannot start {who}",
        "{error}",
        uses_decision=False,
        is_failure=True,
        is_minor=True,
    )
    STATIC_POD = Row(
        "Static pod",
        {
            "several_notes": "{actor} start{v} {notes} from their manifests",
            "": "{actor} start{v} {note} from its manifest",
        },
        "A static pod comes from a file on the node, so it needs no API server or scheduler",
        lists_notes=True,
        note_is_news=False,
    )
    INIT_DONE = Row(
        "Init done",
        "The init container {note} finishes in {who}",
        "Its program has succeeded, so the next container can start",
        uses_decision=False,
    )
    RUNNING = Row(
        "Running",
        {"is_start_told": "{actor} report{v} {who} Running", "": "{actor} start{v} {who}"},
        {
            "has_exits": "A pod is Running as long as one of its containers runs",
            "": "A running pod is not Ready until its probes succeed",
        },
        uses_decision=False,
        importance=4,
        is_policy=True,
    )
    READY = Row(
        "Ready",
        "{actor} report{v} {who} Ready",
        {
            "successes": "The readiness probe has succeeded {successes} times in a row "
            "(successThreshold)",
            "is_probed": "The readiness probe succeeds",
            "": "The containers are running, and there is no readiness probe to wait for",
        },
        uses_decision=False,
        importance=14,
        is_policy=True,
    )
    REFRESHED = Row(
        "Files updated",
        "{actor} update{v} the files from {notes} in {who}",
        "A kubelet rewrites a pod's mounted files about once a minute, and restarts no container",
        lists_notes=True,
        is_ageless=True,
    )

    # The kubelet's duties, which only the view of one pod tells.
    FETCHED = Row(
        "Fetch",
        "{actor} fetches {notes} from the API server",
        "The pod's spec has only the names of its Secrets and ConfigMaps, and not their data",
        lists_notes=True,
    )
    MOUNTED = Row(
        "Mount",
        "{actor} mount{v} {note}",
        "Volumes belong to the pod, and no container starts until all of them are mounted",
    )
    SANDBOX_CREATED = Row(
        "Sandbox",
        "{actor} get{v} a sandbox from the runtime",
        "The sandbox has the pod's IP address, {ip}, which all of its containers share",
    )
    CONTAINER_STARTED = Row(
        "Start",
        {
            "several_notes": "{actor} start{v} the containers {sequence}",
            "": "{actor} start{v} the container {note}",
        },
        "It asks the runtime to create each container inside the sandbox, and then to run it",
        lists_notes=True,
    )
    PROBE_PASSED = Row(
        "Probe passes",
        "{actor} run{v} the {note} probe, which succeeds",
        {
            "startup": "The other probes begin only after the startup probe has succeeded",
            "liveness": "If this probe keeps failing, the kubelet kills the container",
            "": "This probe decides whether the pod is Ready",
        },
    )

    # A pod in trouble.
    PROBE_FAILED = Row(
        "Probe fails",
        "{actor} find{v} that {who} fail{s} the {note} probe",
        {"output": "The result: {output}", "": ""},
        is_failure=True,
        is_minor=True,
    )
    UNREADY = Row(
        "Pods unready",
        "{actor} mark{v} {who} as not Ready",
        {"is_probed": "The readiness probe keeps failing", "": "A container is not ready"},
        is_policy=True,
    )
    # Its containers are ready, but its node or a readiness gate is not.
    MARKED_UNREADY = Row(
        "Pods unready",
        "{actor} mark{v} {who} as not Ready",
        {"message": "{message}", "": "The node is not Ready"},
        uses_decision=False,
    )
    KILLED = Row(
        "Killed", "{actor} kill{v} {the_container} in {who}", sums_up_round=True, is_ageless=True
    )
    EXITED = Row(
        "Exit",
        {
            "is_found": "{actor} find{v} {who} dead, with {note}",
            "is_sidecar": "The sidecar exits with {note} in {who}",
            "is_init": "The init container exits with {note} in {who}",
            "": "{the_container} exits with {note} in {who}",
        },
        {
            "is_found": "The container ended while the kubelet could not report it",
            "memory_limit": "The kernel killed it for using too much memory, and its memory limit "
            "is {memory_limit}",
            "is_oom": "The kernel killed it for using too much memory, and its memory limit is "
            "not set",
            "ended_by_sandbox": "The pod's sandbox was stopped, which kills all of its containers",
            "ended_by_request": "The container runtime was asked to stop it",
            "ended_by_sigkill": "It was killed with SIGKILL",
            "message": "{message}",
            "log": "The container's program has failed: {logged_error}",
            "is_success": "The container's program has finished",
            "": "The container's program has failed",
        },
        uses_decision=False,
        is_failure=True,
        sums_up_round=True,
        is_ageless=True,
        addendum={"refusal": "{refusal_cause}", "": ""},
    )
    RESTARTED = Row(
        {"is_unreported": "Restarted", "": "Restart"},
        "{actor} restart{v} {the_container} in {who}",
        {
            "is_unreported": "It needs no control plane for that, but it cannot report the "
            "restart yet",
            "": "The pod's restartPolicy is {policy}",
        },
        uses_decision=False,
        is_ageless=True,
        is_policy=True,
    )
    CRASH_BACK_OFF = Row(
        "CrashLoopBackOff",
        "{actor} put{v} {who} in CrashLoopBackOff",
        "The delay before a restart doubles each time, up to 5 minutes",
        uses_decision=False,
        importance=10,
        is_minor=True,
        is_policy=True,
    )

    # The end of a pod.
    POD_COMPLETED = Row(
        "Completed",
        "{actor} report{v} {who} Completed",
        "Every container has exited with code 0",
        uses_decision=False,
        is_ageless=True,
    )
    POD_FAILED = Row(
        "Failed",
        {
            "is_evicted": "{actor} evict{v} {who}",
            "note": "{actor} mark{v} {who} as Failed ({note})",
            "": "{actor} mark{v} {who} as Failed",
        },
        {"message": "{message}", "": "The pod's restartPolicy is {policy}"},
        is_failure=True,
    )
    PREEMPTED = Row(
        "Preempted",
        "{actor} preempt{v} {who}",
        "A pod with a higher priority fits on no node without this room",
        importance=DECISION,
    )
    EVICTED = Row("Evicted", "{actor} evict{v} {who}", "{message}", importance=DECISION)
    SIGNALED = Row("Signal", "{actor} tell{v} {who} to stop")
    STOPPED = Row("Stopped", "{actor} stop{v} {who}")
    STATIC_POD_STOPPED = Row(
        "Stopped",
        "{actor} stop{v} {who}",
        {
            "is_invalid": "Its manifest, {manifest}, is no longer valid",
            "": "Its manifest, {manifest}, was {note}",
        },
    )
    SIGKILL = Row(
        "SIGKILL",
        {
            "pod_stays": "{actor} kill{v} {the_container} in {who} with SIGKILL",
            "": "{actor} kill{v} {who} with SIGKILL",
        },
        "Its grace period is over, and it is still running",
    )
    POD_REMOVED = Row(
        "Pods removed",
        "{actor} remove{v} {who}",
        {
            "had_finalizers": "Nothing holds up the deletion any longer",
            "": "A deleted pod stays Terminating until its containers have stopped",
        },
        importance=7,
        is_general=True,
        is_ageless=True,
    )

    # Services and requests.
    ENDPOINTS = Row(
        "Endpoints",
        {
            "is_replaced": "{actor} replace{v} the endpoints of {who}",
            "is_added": "{actor} add{v} {total} to {who}",
            "": "{actor} remove{v} {total} from {who}",
        },
        "A Service sends traffic only to the Ready pods that match its selector",
        preface={"is_deleted": "The EndpointSlice that listed them is deleted", "": ""},
        importance=12,
        topic=NETWORK,
        is_minor=True,
        lists_notes=True,
        note_is_news=False,
        is_cumulative=True,
        is_general=True,
        is_policy=True,
    )
    PORT = Row(
        "Port",
        "{actor} point{v} {who} at port {ports} of its pods",
        "An EndpointSlice lists the Service's targetPort along with the pods' addresses",
        topic=NETWORK,
        uses_decision=False,
    )
    RULES = Row(
        "Rules",
        {"note": "kube-proxy updates its rules on {nodes}", "": "kube-proxy updates its rules"},
        "These rules send the packets for each Service's address to its endpoints",
        importance=0,
        topic=NETWORK,
        is_minor=True,
        lists_notes=True,
        note_is_news=False,
    )
    RELOADED = Row(
        "Reload",
        "CoreDNS reloads its Corefile in {who}",
        "A kubelet updates the file about once a minute, and CoreDNS checks it every 30 s",
        is_ageless=True,
    )
    RATE_JUMP = Row(
        {"is_up": "Load rises", "": "Load falls"},
        {
            "is_up": "Your load rises to a rate of {rate} per second",
            "": "Your load falls to a rate of {rate} per second",
        },
        importance=DECISION,
        is_minor=True,
    )
    DROPPED = Row(
        "Dropped",
        {
            "is_dns": "A NetworkPolicy drops a DNS query to {destination}",
            "": "A NetworkPolicy drops a connection to {destination}",
        },
        "{message}",
        is_failure=True,
    )
    NOT_DELIVERED = Row("Not delivered", "{narration}", is_failure=True, is_minor=True)
    RESPONSE = Row("Response", "{narration}", is_failure=True)
    RESOLVED = Row("DNS", "{narration}", is_failure=True)

    # Nodes.
    NODE_CREATED = Row(
        "Node created",
        "{actor} add{v} {who} to the cluster",
        "A kubelet registers its node when it starts",
        names_node=True,
    )
    NODE_READY = Row(
        "Node Ready",
        "{actor} mark{v} {who} Ready",
        "Its kubelet reports that the runtime and the network work",
        topic=NODE,
        names_node=True,
    )
    NODE_NOT_READY = Row(
        "Node NotReady", "{actor} mark{v} {who} NotReady", "{message}", topic=NODE, names_node=True
    )
    PRESSURE = Row(
        "{note}",
        "{actor} report{v} {note}",
        "No new pods are scheduled there, and pods may be evicted to relieve it",
        topic=NODE,
    )
    PRESSURE_ENDED = Row(
        "{note}", "{actor} no longer report{v} {note}", "The shortage is over", topic=NODE
    )
    TAINTED = Row(
        "Taint",
        {
            "replaced": "{actor} taint{v} {who} with {note} instead",
            "": "{actor} taint{v} {who} with {note}",
        },
        topic=NODE,
    )
    UNTAINTED = Row("Taint", "{actor} remove{v} the taint {note} from {who}", topic=NODE)
    POWERED_OFF = Row("Power off", "{who} power{s} off", "The shutdown is over")

    # The control plane.
    REFUSED = Row(
        {"is_lost": "No response", "is_timeout": "Timeout", "": "Refused"},
        {
            "is_lost": "Your request gets no response",
            "is_timeout": "Your request times out",
            "is_eviction": "The API server refuses {request} to evict a pod",
            "mirror": "The API server refuses {request} to create a mirror pod",
            "creates": "The API server refuses {request} to create {creates}",
            "": "The API server refuses {request}",
        },
        {"is_timeout": "{error}. The write may still be stored", "": "{error}"},
        is_failure=True,
        is_minor=True,
    )
    LEASE_ACQUIRED = Row(
        "New leader",
        {
            "several_subjects": "{who} acquire their leader Leases",
            "": "{who} acquires the leader Lease",
        },
        "The Lease was free or had expired, and only its holder may act",
        uses_decision=False,
    )
    LEASE_LOST = Row(
        "Lease lost",
        {"several_subjects": "{who} lose their leader Leases", "": "{who} loses the leader Lease"},
        "A leader that cannot renew its Lease must stop working",
        uses_decision=False,
    )
    ELECTED = Row(
        "Election", "{actor} is elected as the etcd leader", "A majority has voted for it"
    )
    KEY_EXPIRED = Row("Expired", "{who} expire{s} with the lease")
    # A user's own component has raised an exception.
    MISTAKE = Row("Error", "{narration}", is_failure=True, is_minor=True)


# What the API server can add to a request. The first three are the names of admission plugins.
SERVER_EFFECTS = {
    "DefaultStorageClass": "Admission gives {name} the default StorageClass, {value}",
    "DefaultIngressClass": "Admission gives {name} the default IngressClass, {value}",
    "dynamic": "A mutating admission webhook or policy changes {name} before it is stored",
    "limits": "Admission adds a LimitRange's defaults: {value}",
    "dropped": "{value}",
    "grace period": "A deleted pod is only marked Terminating, with a grace period of {value} s",
    "no grace period": "With a grace period of 0, the API server does not wait for any kubelet",
    "finalizers": "An object stays Terminating while it has the finalizer {value}",
    "headless": "Service {name} is headless: it has no ClusterIP, and DNS returns its pods' IPs",
    "address": "The API server reserves the ClusterIP {value} for Service {name}",
    "node ports": "The API server reserves the ClusterIP {value[0]} and node port {value[1]} for "
    "Service {name}",
}
