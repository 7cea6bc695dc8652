"""Say in a word or two what a write changed, and name its writer."""

from __future__ import annotations

import re
from collections.abc import Mapping

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj
from kubelab.control_plane.controllers.narration import ACTORS
from kubelab.explain.past import read_key_at
from kubelab.explain.readers.milestones import is_well_formed
from kubelab.explain.readers.stored_fields import Change, diff_fields
from kubelab.explain.records.actions import is_commanded
from kubelab.explain.records.writers import get_author, get_decision
from kubelab.sim.interface.plurals import format_count
from kubelab.sim.links import get_role
from kubelab.views.core.drawing.evidence import OPERATIONS, read_field
from kubelab.views.core.drawing.palette import get_label
from kubelab.views.core.inspection.etcd_journal import Entry, Journal
from kubelab.views.core.spoilers import hides_drawings
from kubelab.views.etcd_view.fields import ADDED, REMOVED

# A node's name must stay whole until it is drawn, where it is shortened among the others.
MAX_LENGTH = 80
# A pill has room for about this many characters.
MAX_WRITTEN_OUT = 18
# The API server writes these on its own, when it allocates a Service's address and ports.
ALLOCATION_KEYS = ("/registry/ipaddresses/", "/registry/ranges/")
# The first of these fields that a new object has says the most about it.
NEW_WORDS: dict[tuple[str | int, ...], str] = {
    ("spec", "replicas"): "replicas: {}",
    ("spec", "ports", 0, "port"): "port {}",
    ("spec", "nodeName"): "{}",
    ("spec", "schedule"): "{}",
    ("spec", "resources", "requests", "storage"): "{}",
    ("spec", "capacity", "storage"): "{}",
    ("reason",): "{}",
}
# The words for an update. The first pattern that matches one of its `path=value` pairs applies.
UPDATE_WORDS = {
    r"metadata\.deletionTimestamp=.": "Terminating",
    r"spec\.nodeName=(.+)": r"\1",
    r"spec\.replicas=(.+)": r"replicas: \1",
    r"spec\.unschedulable=true": "cordoned",
    r"spec\.unschedulable=": "uncordoned",
    r"spec\.taints.*\.key=$": "untainted",
    r"spec\.taints.*\.key=.": "tainted",
    r"spec\.[^=]*\.image=(?:.*/)?(.+)": r"\1",
    r"spec\.template": "template",
    r"spec\.renewTime": "renewed",
    r"status\.phase=(Succeeded|Failed|Bound|Released)": r"\1",
    r"status.*\]\.state\.waiting\.reason=(?:ContainerCreating|PodInitializing)": "starting",
    r"status.*\]\.state\.\w+\.reason=(.+)": r"\1",
    r"status\.conditions\[(Ready|Complete|Failed)\]\.status=True": r"\1",
    r"status\.conditions\[Ready\]\.status=.": "not Ready",
    r"status\.conditions\[PodScheduled\]\.reason=(.+)": r"\1",
    r"status.*\.restartCount=[1-9]": "restarted",
    r"status\.phase=(.+)": r"\1",
    r"status\.podIP=.": "has an IP",
    r"status\.readyReplicas=(.+)": r"\1 ready",
    r"status\.readyReplicas=": "0 ready",
    r"status\.replicas=(.+)": r"has \1",
    r"metadata\.labels\.(.+=.+)": r"\1",
    r"spec\.(?:[^=]*\]\.)?(\w+)=(\S{1,10})$": r"\1: \2",
    r"metadata\.annotations\..*/selected-node=(.+)": r"\1",
    r"data\.([^=]+)": r"\1",
    r"spec\.(\w+)": r"\1",
    r"(?!metadata)(\w+)": r"\1",
    r"metadata\.finalizers.*\]=$": f"{REMOVED}finalizer",
    r"metadata\.finalizers": f"{ADDED}finalizer",
    r"metadata\.(labels|annotations|ownerReferences)": r"\1",
}


def find_actor(cluster: ClusterLike, journal: Journal, entry: Entry) -> str:
    """Return the controller or component that asked for a write."""
    if entry.event not in journal.actors:
        event = cluster.trace[entry.event - 1]
        decision = get_decision(event)
        actor = decision.actor if decision and decision.actor in ACTORS else get_author(event)
        # kubectl on a node passes the same gateway as the programs in pods.
        if get_role(actor) == "door" and is_commanded(cluster, event):
            actor = "you"
        journal.actors[entry.event] = actor
    return journal.actors[entry.event]


def name_writer(actor: str) -> str:
    """Return the heading of an actor's column. All kubelets share one."""
    if actor.startswith("kubelet"):
        return "Kubelet"
    if get_role(actor) == "door":
        return "API client"
    return ACTORS.get(actor) or ("etcd" if actor.startswith("etcd") else get_label(actor))


def summarize_write(cluster: ClusterLike, journal: Journal, entry: Entry, key: str) -> str:
    """Say what an entry did to one of its keys, or which value it failed to store."""
    if entry.type != "write":
        detail = cluster.trace[entry.event - 1].detail
        if "sent_version" in detail:
            return _shorten(f"based on {detail['sent_version']}")
        return _shorten(detail.get("proposed", detail.get("reason", "rejected")))
    change = entry.get_change(key)
    # The view shows what etcd has, which excludes the values of compacted revisions.
    if change == "delete" or entry.revision <= journal.compacted:
        return f"{change}d"
    place = key, entry.event
    if place not in journal.summaries:
        words = _summarize_value(cluster, journal, key, entry.revision, is_new=change == "create")
        journal.summaries[place] = _shorten(words or f"{change}d")
    return journal.summaries[place]


def _shorten(text: str) -> str:
    return " ".join(text[:MAX_LENGTH].split()) + "…" * (len(text) > MAX_LENGTH) or '""'


def _summarize_value(
    cluster: ClusterLike, journal: Journal, key: str, revision: int, *, is_new: bool
) -> str:
    if is_new and key.startswith(ALLOCATION_KEYS):
        return "reserved"
    record = read_key_at(cluster, revision, key)
    value = record and record.value
    if isinstance(value, bytes) and not journal.find_kind(key):
        return value[: 5 * MAX_LENGTH].decode("utf-8", "replace") or '""'
    if not isinstance(value, Obj) or not is_well_formed(value):
        return ""
    if value["kind"] == "EndpointSlice" and isinstance(value.get("endpoints") or [], list):
        return f"{OPERATIONS['ready endpoints']([value.get('endpoints')])} ready"
    # A task can ask for one of the values, so there the learner has to open the write.
    shows_data = not hides_drawings(cluster)
    if is_new:
        return _summarize_new(value, shows_data=shows_data)
    if (key, revision) not in journal.updates:
        previous = read_key_at(cluster, revision - 1, key)
        journal.updates[key, revision] = previous, diff_fields(previous, record)
    return _summarize_update(journal.updates[key, revision][1], shows_data=shows_data)


def _summarize_new(obj: Obj, *, shows_data: bool) -> str:
    for path, template in NEW_WORDS.items():
        if (value := read_field(obj, path)) is not None:
            return template.format(value)
    if obj["kind"] in ("ConfigMap", "Secret") and isinstance(obj.get("data"), dict):
        # Several values would read as the whole object, and the next cell as its replacement.
        words = _write_out(obj["data"]) if shows_data and len(obj["data"]) == 1 else ""
        return words or format_count(len(obj["data"]), "value")
    return "no node" if obj["kind"] == "Pod" else ""


def _write_out(data: Mapping[str, object]) -> str:
    """Return the values of a ConfigMap or a Secret if they fit, with their names if those do."""
    named = ", ".join(f"{name}: {value}" for name, value in data.items())
    texts = named, ", ".join(map(str, data.values()))
    return next((one for one in texts if len(one) <= MAX_WRITTEN_OUT and "\n" not in one), "")


def _summarize_update(changes: list[Change], *, shows_data: bool) -> str:
    data = {one.path[len("data.") :]: one for one in changes if one.path.startswith("data.")}
    if shows_data and all(one.new for one in data.values()):
        added = {f"{'' if one.old else ADDED}{name}": one.new for name, one in data.items()}
        if words := _write_out(added):
            return words
    if removed := [name for name, one in data.items() if not one.new]:
        return ", ".join(f"{REMOVED}{name}" for name in removed)
    lines = "\n".join(f"{one.path}={' '.join(one.new.split())}" for one in changes)
    for pattern, template in UPDATE_WORDS.items():
        if match := re.search(f"^{pattern}", lines, re.M):
            return _count_finalizers(match.expand(template), changes)
    return ""


def _count_finalizers(words: str, changes: list[Change]) -> str:
    """Count several finalizers, or else removing one of them would seem to remove them all."""
    if words not in (f"{ADDED}finalizer", f"{REMOVED}finalizer"):
        return words
    own = [one for one in changes if one.path.startswith("metadata.finalizers")]
    count = sum(not (one.new if words.startswith(REMOVED) else one.old) for one in own)
    return f"{words[0]}{count} finalizers" if count > 1 else words
