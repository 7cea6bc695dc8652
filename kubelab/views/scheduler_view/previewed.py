"""Describe the decision about a draft, which a fork has made in place of the real one."""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import name_of, namespace_of
from kubelab.explain.health.components import describe_unattended
from kubelab.views.core.cursor import Cursor
from kubelab.views.scheduler_view import draft, preview
from kubelab.views.scheduler_view.bars import Frame
from kubelab.views.scheduler_view.decided import count_steps, describe_decision
from kubelab.views.scheduler_view.record import (
    DecisionRecord,
)
from kubelab.views.scheduler_view.shown import Shown


def describe_previewed(
    cluster: ClusterLike, cursor: Cursor, shown: Shown, record: DecisionRecord
) -> Frame:
    # A draft can have more steps than the real decision, whose last step shows all of them.
    is_last = cursor.part + 1 >= count_steps(cluster, record.event, {})
    part = cursor.part if record.event.id == cursor.focus and not is_last else None
    data: Frame = _describe_draft(cluster, cursor, record)
    data |= describe_decision(shown.scene, record, part)
    if data["done"] and shown.pod and cursor.event != record.event.id:
        data["changed_nodes"] = preview.list_changed_nodes(cluster, record.event, shown.moment)
    return data


def _describe_draft(
    cluster: ClusterLike, cursor: Cursor, record: DecisionRecord
) -> dict[str, object]:
    fork = preview.get_fork(cluster, record.event, record.changes)
    moment = cursor.read_store(cluster)
    placed = preview.get_preview(cluster, record.event, record.changes)
    classes = moment.list("PriorityClass")
    label, commands = draft.build_commands(fork.pod, record.changes, classes, fork.count)
    # Without edits, the pod is only decided again, on nodes whose changes are real.
    is_edited = draft.is_edited(record.changes)
    if placed.stall:
        fork = fork.today or fork
    return {
        "apply": (label, commands),
        "is_edited": is_edited,
        "is_today": not fork.is_repeat,
        "preview": is_edited and " && ".join(commands),
        "obstacle": describe_unattended(cluster, cursor.event, fork.pod),
        "nomination": "",
        "original_winner": (fork.unchanged.record.detail if is_edited else record.event.detail)[
            "node"
        ],
        # If all replicas are placed again, the nodes that they get without the draft.
        "unchanged": [one["node"] for one in fork.unchanged.replicas] if fork.count else [],
        "replicas": placed.replicas,
        "preempts": placed.preempts,
        "stall": placed.stall,
        "ends_elsewhere": placed.ends_elsewhere,
        "newer": fork.count_newer_pods(moment) if fork.is_repeat else 0,
        # A previewed pod does not pass through admission.
        "ignored": [
            f"{kind} {name_of(one)}"
            for kind in ("ResourceQuota", "LimitRange")
            for one in moment.list(kind, namespace_of(fork.pod))
        ],
    }
