"""Golden SVG files, which make changes to a view's drawing visible in code review."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest

from kubelab import views
from tests.views.core.frames.test_frames import GOLDEN, SHOWN, tale
from tests.views.stand_in import StandIn, story

# The single-column, compact and wide layouts.
WIDTHS = (378, 948, 1180)


def placed() -> StandIn:
    """Return a cluster with a scheduled pod."""
    cluster = story(fits=True, cpu="1")
    cluster.settle()
    return cluster


def refused() -> StandIn:
    """Return a cluster with an unschedulable pod."""
    cluster = story(cpu="3")
    cluster.settle()
    return cluster


def written() -> StandIn:
    """Return the tale again, for its writes. By default, the etcd view shows only its contents."""
    return tale()


DRAWN = [
    *SHOWN,
    ("scheduler", placed, ("web",)),
    ("scheduler", refused, ("web",)),
    ("etcd", written, ("",)),
]


@pytest.mark.parametrize(("kind", "make", "options"), DRAWN)
def test_drawings_are_as_recorded(
    kind: str, make: Callable[[], Any], options: tuple[str, ...], update_golden: bool
) -> None:
    view = getattr(views, kind)(make(), *options)
    for width in WIDTHS:
        picture = view.kind.draw(view.frame, width).svg()
        path = GOLDEN / "drawings" / f"{kind}-{make.__name__}-{width}.svg"
        if update_golden:
            path.write_text(picture, "utf-8")
        assert picture == path.read_text("utf-8")
