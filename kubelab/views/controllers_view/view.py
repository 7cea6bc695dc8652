"""Open the controllers view, and connect its parts to the player."""

from __future__ import annotations

from collections.abc import Mapping
from typing import cast

from kubelab.api.clusterlike import ClusterLike
from kubelab.control_plane.controllers.narration import ACTORS
from kubelab.explain.health.controllers import MANAGER, OPERATOR
from kubelab.views.controllers_view import lanes, loops
from kubelab.views.controllers_view.account import give_account
from kubelab.views.controllers_view.chapters import retell
from kubelab.views.controllers_view.description import describe_frame
from kubelab.views.controllers_view.frame import (
    Frame,
    build_frame,
    build_frame_before_step,
)
from kubelab.views.controllers_view.stops import (
    LANDS_NS,
    find_concluding_reconciliation,
    focus_on_chapter,
    make_stop_filter,
    stops_at_timers,
)
from kubelab.views.core.arguments import Misuse, require_cluster
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.frames.account import Component
from kubelab.views.core.stepping.steppers import ChapterStepper
from kubelab.views.core.stepping.tour import list_checked_change
from kubelab.views.core.view import Kind, View


def controllers(
    cluster: ClusterLike,
    controller: str | None = None,
    *,
    by: str | None = None,
    play: bool = False,
    projector: bool = False,
) -> View:
    """Show what each controller wants, what it has, and how it closes the gap.

    Your own operators appear beside the controllers of the controller manager. A row that has come
    to rest says what its controller did.

    A row compares these values:

    - Deployment: its replicas, and those of its new and old ReplicaSets.
    - ReplicaSet: its replicas, and its pods that have not ended and are not terminating.
    - StatefulSet: its replicas, and its new and old pods, including terminating ones.
    - DaemonSet: the eligible nodes, and its new and old pods, except those that may stay on a node
      with a `NoSchedule` taint.
    - Job: the pods that should run now, and its active pods.
    - EndpointSlice: the Ready pods that the Service selects, and the ready endpoints.
    - Autoscaler: the replicas that it last calculated, and those of its target.

    A lit row has the values that its controller compared before it acted, or the whole gap if the
    step covers several reconciliations. The others are counted from the stored objects, so a
    stopped controller manager still shows its gaps. If a story needs more than five rows, a
    controller's objects share one, which adds up their numbers.

    To see a controller's work queue and latest reconciliations, click its row. A row appears when
    its desired and current values first differ, or when its controller acts or waits. Your own
    controller's row shows the `desired` and `current` that it passes to `api.note`.

    Args:
        cluster: The cluster.
        controller: Show only this controller.
        by: The size of a step: `message`, `decision`, `chapter` or `outcome`. By default, the
            buttons step by chapter, and `step` by decision.
        play: Whether to ask you to predict each step before showing it.
        projector: Whether to use larger text for presenting.

    Returns:
        The interactive view. Make it the last expression of a notebook cell to display it.

    Raises:
        ValueError: An argument is invalid.

    Example:
        >>> view = views.controllers(c).back()
    """
    parts = require_cluster(cluster, KIND.name).world.components
    own = [name[len(OPERATOR) :] for name in parts if name.startswith(OPERATOR)]
    known = sorted([*ACTORS, *own])
    if controller is not None and controller not in known:
        raise Misuse(f"unknown controller {controller!r}; expected one of {', '.join(known)}")
    return View(
        cluster,
        KIND,
        {"controller": controller},
        by=by,
        python_by="decision",
        play=play,
        projector=projector,
    )


def describe_selection(
    cluster: ClusterLike, cursor: Cursor, data: Mapping[str, object], kind: str, name: str
) -> list[list[str]]:
    """Return the side panel's rows for the selected controller."""
    return loops.describe_controller(cluster, cursor.event, name) if kind == "loop" else []


def format_title(data: Mapping[str, object]) -> str:
    name = str(data["controller"])
    return f"controllers · {ACTORS.get(name, name) or 'all controllers'}"


def _build_frame_before_step(data: Mapping[str, object]) -> dict[str, object] | None:
    before = build_frame_before_step(cast(Frame, data))
    return dict(before) if before else None


# The player handles every view's frame as a plain dictionary.
KIND = Kind(
    "controllers",
    format_title,
    lambda cluster, cursor, options: dict(build_frame(cluster, cursor, options)),
    lanes.draw,
    lambda data: describe_frame(cast(Frame, data)),
    make_stop_filter,
    routine=stops_at_timers,
    details=describe_selection,
    before=_build_frame_before_step,
    lands_ns=LANDS_NS,
    conclusion=find_concluding_reconciliation,
    retell=retell,
    open_at=focus_on_chapter,
    list_episodes=list_checked_change,
    stepper=ChapterStepper,
    component=Component((MANAGER, OPERATOR), give_account),
)
