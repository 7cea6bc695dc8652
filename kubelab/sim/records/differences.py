"""The settings of components that differ from what kubelab generated.

Every component follows one rule. It compares its command line and files with the generated ones,
including removals, and records the differences. Each one either takes effect or is named as not
simulated: in the component's log at each start, and once in the output of the user's command.
"""

from __future__ import annotations

import json
from collections.abc import Container, Iterable, Iterator, Mapping
from typing import NamedTuple

# The setting that stands for a whole file. Its values are descriptions, never the file's text.
CONTENTS = "contents"
# The contents of a Corefile with which CoreDNS has received its own query back.
LOOPING = "looping"
# The setting of an etcd member that has lost its data and started empty. The file is its directory.
EMPTY_DATA = "empty-data"
# The setting of an etcd member whose database has been removed, damaged or replaced.
DATA = "data"
# The node of kube-proxy and CoreDNS, whose replicas share their settings.
ALL_NODES = ""


class Difference(NamedTuple):
    """One changed setting.

    Attributes:
        component: The program, such as `kube-scheduler`, `etcd` or `kubelet`.
        setting: A `--flag`, a dotted path in the file, `command`, `image` or a constant above.
        generated: The original value, or None if the setting was added.
        actual: The current value, or None if the setting was removed.
        error: The error that this difference causes, if it is what makes the component fail.
        event: The event in which the difference was first recorded.
        line: In a Corefile, the line that causes a loop, or else the entry that CoreDNS skips.
    """

    component: str
    node: str
    file: str
    setting: str
    generated: str | None
    actual: str | None
    is_simulated: bool = True
    error: str = ""
    event: int = 0
    line: int = 0

    @property
    def is_failure(self) -> bool:
        return bool(self.error)


def compare_settings(
    component: str,
    node: str,
    file: str,
    generated: object,
    actual: object,
    simulated: Container[str],
) -> list[Difference]:
    """Compare two trees of settings. `simulated` has the paths and sections that take effect."""
    differences = []
    for path, old, new in _iter_changes(generated, actual, ()):
        sections = (".".join(path[: length + 1]) for length in range(len(path)))
        is_simulated = any(section in simulated for section in sections)
        values = _format_value(old), _format_value(new)
        differences.append(Difference(component, node, file, ".".join(path), *values, is_simulated))
    return differences


def _iter_changes(
    old: object, new: object, path: tuple[str, ...]
) -> Iterator[tuple[tuple[str, ...], object, object]]:
    if old == new or (_is_unset(old) and _is_unset(new)):
        return
    before, after = ({} if _is_unset(value) else value for value in (old, new))
    if isinstance(before, Mapping) and isinstance(after, Mapping):
        for key in {**after, **before}:
            yield from _iter_changes(before.get(key), after.get(key), (*path, str(key)))
    elif _format_value(old) != _format_value(new):
        yield path, old, new


def _is_unset(value: object) -> bool:
    return value in (None, "", {}, [], ())


def _format_value(value: object) -> str | None:
    return value if value is None or isinstance(value, str) else json.dumps(value, default=str)


def name_flags(flags: Mapping[str, str]) -> dict[str, str]:
    """Return parsed flags as settings for `compare_settings`."""
    return {f"--{name}": value for name, value in flags.items()}


def blame(differences: Iterable[Difference], error: str, *sources: str) -> list[Difference]:
    """Attach an error to the differences in the settings or files that the failed step has read."""
    return [
        one._replace(error=error, is_simulated=True)
        if one.setting in sources or one.file in sources
        else one
        for one in differences
    ]


def list_notices(differences: Iterable[Difference]) -> list[str]:
    """Return a line for each difference that is not simulated."""
    return [_describe(one) for one in differences if not one.is_simulated]


def _describe(difference: Difference) -> str:
    setting, file, is_removed = difference.setting, difference.file, difference.actual is None
    if setting == DATA:
        return (
            "kubelab: restoring one of several members, or from an archive of an open database, is "
            f"not simulated, so etcd keeps its previous data instead of that in {file}"
        )
    if setting.startswith("resources.limits") and not is_removed:
        usage = f"the real resource usage of {difference.component} is not simulated"
        return f"kubelab: {usage}, so {setting} in {file} may never be reached"
    if setting == "file":
        return (
            f"kubelab: the kubelet runs {difference.actual} instead of {file}, so the edit has no "
            "effect; move the copy out of that directory"
        )
    if setting == "image":
        image = f"the image {difference.actual} in {file}"
        return f"kubelab: {image} is not simulated, so it is assumed to exist and to work as usual"
    if setting == CONTENTS:
        change = f"removing {file}" if is_removed else f"the change to {file}"
    else:
        change = f"removing {setting} from {file}" if is_removed else f"{setting} in {file}"
    return f"kubelab: {change} is not simulated and has no effect"


class DifferenceLog:
    """The differences of a world's components over time, as `world.differences`."""

    def __init__(self) -> None:
        # For each component and node, the events at which its differences changed.
        self._history: dict[tuple[str, str], list[tuple[int, tuple[Difference, ...]]]] = {}
        # The notices that the user has not seen yet.
        self.unread: list[str] = []
        # The image that the API server last warned about in each repository. It needs no notice.
        self.named_images: dict[str, str] = {}

    def get(self, component: str, node: str) -> tuple[Difference, ...]:
        """Return the current differences of one component."""
        history = self._history.get((component, node))
        return history[-1][1] if history else ()

    def record(
        self, event: int | None, component: str, node: str, differences: Iterable[Difference]
    ) -> list[str]:
        """Replace a component's differences, and return the notices for its log."""
        previous, event = self.get(component, node), event or 0
        since = {(one.file, one.setting, one.actual): one.event for one in previous}
        current = tuple(
            one._replace(event=since.get((one.file, one.setting, one.actual), event))
            for one in differences
        )
        if current != previous:
            known = {
                (_describe(one), one.actual) for one in self.list_all() if not one.is_simulated
            }
            self._history.setdefault((component, node), []).append((event, current))
            new = (one for one in current if (_describe(one), one.actual) not in known)
            added = list_notices(one for one in new if one.actual not in self.named_images.values())
            valid = list_notices(self.list_all())
            self.unread = [line for line in dict.fromkeys(self.unread + added) if line in valid]
        return list_notices(current)

    def record_file(
        self, event: int | None, component: str, node: str, file: str, rows: list[Difference]
    ) -> list[str]:
        """Replace the differences in one file that a component reloads, and return its notices."""
        others = [one for one in self.get(component, node) if one.file != file]
        self.record(event, component, node, others + rows)
        return list_notices(rows)

    def record_error(
        self, event: int | None, component: str, node: str, error: str, *sources: str
    ) -> None:
        """Blame a running component's differences for an error, unless one has failed already."""
        rows = self.get(component, node)
        if not any(one.is_failure and one.setting in sources for one in rows):
            self.record(event, component, node, blame(rows, error, *sources))

    def list_all(self, event: int | None = None) -> list[Difference]:
        """Return the differences of all components, now or just after an event."""
        differences: list[Difference] = []
        for history in self._history.values():
            earlier = (rows for at, rows in reversed(history) if event is None or at <= event)
            differences += next(earlier, ())
        return differences

    def take_notices(self) -> list[str]:
        """Return the notices that the user has not seen, and mark them as seen."""
        notices, self.unread = self.unread, []
        return notices
