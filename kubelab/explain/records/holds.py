"""Read the holds that components have recorded, and put them into words."""

from __future__ import annotations

from collections.abc import Mapping

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.objects import Obj, uid_of
from kubelab.control_plane.controllers.narration import ACTORS
from kubelab.control_plane.controllers.narrator import format_controller_subject
from kubelab.explain.past import find_object
from kubelab.explain.records.hold_reasons import HOLD_REASONS, SURVIVALS, HoldReason
from kubelab.explain.sentences import unwrap_start_error
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.hold_log import HoldChange
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Hold, Subject
from kubelab.sim.templates import fill_template, format_subject

# The holds about a node that are recorded before it has registered.
UNREGISTERED = (Reason.PROVISIONING,)


def find_subject(moment: SnapshotLike, subject: Subject) -> Obj | None:
    """Return the stored object that a subject names, or None."""
    return find_object(moment, subject.kind, subject.key)


def list_holds(
    cluster: ClusterLike, event: int | None = None, subject: Subject | None = None
) -> list[Hold]:
    """Return the holds that are open now, or were open just after an event, oldest first.

    A holder may not know yet that its subject has been deleted. Such holds are left out.
    """
    holds = [one for one in cluster.world.holds.list_open(event) if subject in (None, one.subject)]
    if not holds or "apiserver-1" not in cluster.world.components:
        return holds
    moment = cluster.at(event=len(cluster.trace) if event is None else event)
    return [hold for hold in holds if _has_subject(moment, hold)]


def _has_subject(moment: SnapshotLike, hold: Hold) -> bool:
    if not hold.subject.kind or hold.reason in UNREGISTERED:
        return True
    obj = find_subject(moment, hold.subject)
    return obj is not None and hold.uid in ("", uid_of(obj))


def list_hold_changes(cluster: ClusterLike, start: int, end: int | None = None) -> list[HoldChange]:
    """Return the changes to holds after the event `start` and up to `end`, oldest first."""
    changes = cluster.world.holds.iter_changes_back(start)
    return [change for change in changes if end is None or change.event <= end][::-1]


def get_reason(hold: Hold) -> HoldReason:
    """Return the row that explains a hold. A user's component may have a reason of its own."""
    if hold.reason in HOLD_REASONS:
        return HOLD_REASONS[hold.reason]
    text = hold.reason.replace("{", "{{").replace("}", "}}")
    return HoldReason("Wait", f"{{subject}} waits for {text}", f"for {text}")


def name_subject(subject: Subject) -> str:
    """Name an object within a sentence: `pod web-0`, `node-1` or `Deployment shop/web`."""
    kind = {"Pod": "pod", "Node": "", "PersistentVolumeClaim": "claim"}.get(
        subject.kind, subject.kind
    )
    return f"{kind} {subject.key.removeprefix('default/')}".strip()


def name_holder(hold: Hold) -> str:
    """Name the controller or component that has a hold, to start a sentence."""
    if hold.controller in ACTORS and not hold.holder.startswith("operator/"):
        return format_controller_subject(hold.controller)
    return format_subject(hold.holder)


def fill_hold_text(template: str, hold: Hold) -> str:
    """Fill in one of the texts of a hold's row, such as its remedy."""
    who = name_holder(hold)
    names = {
        "subject": name_subject(hold.subject),
        "on": name_subject(hold.on) if hold.on else "",
        "who": who[:1].lower() + who[1:],
    }
    if hold.reason == Reason.GRACE_PERIOD:
        names["survival"] = describe_survival(hold.values)
    elif hold.reason == Reason.MAX_UNAVAILABLE:
        names["limits"] = f"maxUnavailable is {hold.values['unavailable']}"
        # A StatefulSet has no maxSurge.
        if "surge" in hold.values:
            names["limits"] += f", maxSurge is {hold.values['surge']}"
    elif hold.reason == Reason.CANNOT_START:
        error = unwrap_start_error(str(hold.values.get("message", "")))
        names["message"] = error.removesuffix(": unknown")
    return fill_template(template, {**hold.values, **names})


def describe_survival(values: Mapping[str, object]) -> str:
    """Say why a container has survived its stop signal, given the values of its hold."""
    text = SURVIVALS.get(str(values.get("outcome")), "its stop signal has not ended it")
    return text.format_map(values)


def describe_hold(hold: Hold, now_ns: int = 0) -> str:
    """Describe a hold in a clause. Given a time, add how much of the hold is left."""
    reason = get_reason(hold)
    text = fill_hold_text(reason.sentence, hold)
    due_ns = hold.until_ns - reason.lag_seconds * SECOND
    if not 0 < now_ns < due_ns:
        return text
    left = format_duration(due_ns - now_ns)
    countdown = "next try in {left}" if reason.is_retry else reason.countdown
    return f"{text} ({countdown.format(left=left)})"


def format_duration(ns: int, exact_below: int = 1000) -> str:
    """Format a duration in seconds or, if it is long, in its two largest units."""
    seconds = max(round(ns / SECOND), int(ns > 0))
    for size, unit, small_size, small_unit in (
        (86400, "d", 3600, "h"),
        (3600, "h", 60, "min"),
        (60, "min", 1, "s"),
    ):
        if seconds >= max(size, exact_below):
            rest = seconds % size // small_size
            return f"{seconds // size} {unit}" + (f" {rest} {small_unit}" if rest else "")
    return f"{seconds} s"
