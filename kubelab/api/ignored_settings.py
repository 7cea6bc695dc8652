"""Finds the settings in a component's configuration file that the simulation does not apply."""

from __future__ import annotations

from collections.abc import Container, Iterator, Mapping


def find_ignored_settings(
    given: object, defaults: object, simulated: Container[str], path: str = ""
) -> Iterator[str]:
    """Yield the dotted paths of the settings that differ from the defaults but have no effect."""
    if path in simulated or given in (None, "", defaults):
        return
    if not isinstance(given, Mapping):
        yield path
        return
    for key, value in given.items():
        inner = f"{path}.{key}" if path else str(key)
        if isinstance(defaults, Mapping) and key in defaults:
            yield from find_ignored_settings(value, defaults[key], simulated, inner)
        elif inner not in simulated:
            yield inner


def describe_ignored_setting(setting: str, file: str) -> str:
    """Return the line that a component logs about such a setting."""
    return f"kubelab: {setting} in {file} is not simulated and has no effect"
