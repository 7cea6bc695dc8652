"""Resolve the arguments that name a moment: an event, its ID, or an etcd revision.

Event IDs and revisions are both plain integers. A bare number is an event ID, and a revision is
passed by keyword. Events far outnumber revisions, so a revision that is taken for an event usually
lands in the cluster's boot, where users rarely want to go.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import wraps
from numbers import Integral
from types import FunctionType
from typing import Any, Protocol, TypeVar, cast

from kubelab.api.clusterlike import SimulationLike
from kubelab.sim.interface import arguments, notices, usage
from kubelab.sim.kernel import Event

_Method = TypeVar("_Method")


class Revisions(Protocol):
    """A simulation that knows which event stored each revision."""

    def find_revision_event(self, revision: int) -> int: ...


def resolve_moment(
    cluster: Revisions, event: object, revision: int | None, keyword: str = "revision"
) -> int:
    """Return the event ID for a moment. `keyword` is the name of the revision's parameter."""
    if (event is None) == (revision is None):
        problem = "neither" if event is None else "both"
        raise arguments.WrongType(
            f"expected either an event or {keyword}=, got {problem}. To name a moment, save "
            f"before = c.revision at that moment, and later pass {keyword}=before"
        )
    if revision is not None:
        return cluster.find_revision_event(arguments.check_integer(revision, keyword))
    return event.id if isinstance(event, Event) else arguments.check_integer(event, "event")


def warn_about_revisions(
    on_warning: Callable[[Any, int], None] | None = None, /, **keywords: str
) -> Callable[[_Method], _Method]:
    """Make a method of a cluster or a view warn about an event ID that may be a revision.

    `keywords` maps the method's first parameters, in order, to those that take revisions instead.
    `on_warning` is called with the object and the doubtful number, before the method runs.
    """

    def decorate(method: _Method) -> _Method:
        call = cast("Callable[..., object]", method)

        @wraps(call)
        def checked(self: object, *args: object, **kwargs: object) -> object:
            if notices.is_called_by_user():
                # A number that is passed as `event=` is not in doubt.
                given = {**kwargs, "event": None, **dict(zip(keywords, args, strict=False))}
                values = {keyword: given.get(name) for name, keyword in keywords.items()}
                number = _warn_if_ambiguous(getattr(self, "cluster", self), call.__name__, values)
                if number and on_warning:
                    on_warning(self, number)
            return call(self, *args, **kwargs)

        usage.WRAPPERS.add(cast(FunctionType, checked).__code__)
        return cast(_Method, checked)

    return decorate


def _warn_if_ambiguous(cluster: object, method: str, values: dict[str, object]) -> int:
    """Print the warning if a number is in doubt. Return that number, or else 0."""
    could_be_revision = getattr(cluster, "could_be_revision", lambda _: False)
    numbers = {name: int(one) for name, one in values.items() if isinstance(one, Integral)}
    doubtful = {name: number for name, number in numbers.items() if could_be_revision(number)}
    number = max(doubtful.values(), default=0)
    if doubtful:
        advice = ", ".join(f"{name}={one}" for name, one in doubtful.items())
        cast(SimulationLike, cluster).caches.of(notices.Notices).show(
            method,
            f"Warning: {method}() takes {number} as the ID of an event, but it looks like an etcd "
            f"revision. For a revision, write {method}({advice}). "
            f"If you mean the event, pass c.trace[{number - 1}].",
        )
    return number
