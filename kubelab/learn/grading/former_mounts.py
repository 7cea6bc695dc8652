"""Keep the marks of work that passed when a directory could still be mounted on a file."""

from __future__ import annotations

from collections.abc import Callable

from kubelab.learn.packs.playing.checks import iter_checks
from kubelab.learn.packs.playing.stage import Stage
from kubelab.node.runtime.cri.errors import RuntimeErrors

REFUSED_MOUNT = (
    "A container cannot start, because it mounts a directory on a file or the reverse, which "
    "kubelab 0.5.0 allowed."
)
# The pods of the last command have this long to start.
START_SECONDS = 10


def may_have_passed(stage: Stage, replay: Callable[[], Stage] | None) -> bool:
    """Check whether failed work would pass but for such a mount. Without a replay, it might."""
    twin = stage.cluster.fork()
    twin.run(START_SECONDS)
    parts = (part for _, part in twin.world.components.peek_items())
    if not any(isinstance(one, RuntimeErrors) and one.has_refused_mount for one in parts):
        return False
    if replay is None:
        return True
    RuntimeErrors.checks_mounts = False
    try:
        former = replay()
        return all(one.holds for one in iter_checks(former.runner, former.before, explains=False))
    finally:
        RuntimeErrors.checks_mounts = True
