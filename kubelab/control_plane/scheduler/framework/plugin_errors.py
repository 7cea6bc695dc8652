"""Call plugins safely, so that a bug in a user's plugin fails only one pod's cycle.

Built-in plugins are called directly, and all others run under `sim/user_code/guard.py`. A mistake
becomes a `PluginError` that names the plugin and the extension point, and the author gets a
warning.

Upstream: framework/runtime wraps errors with the same messages, but trusts plugins to return in
time.
"""

from __future__ import annotations

import linecache
import warnings
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any, cast

from kubelab.control_plane.scheduler.framework.interface import Plugin
from kubelab.sim.user_code.extension import Extension
from kubelab.sim.user_code.mistakes import Mistake

# The error message prefix for each plugin method.
ERROR_PREFIXES = {
    "pre_filter": 'running PreFilter plugin "{}"',
    "filter": 'running "{}" filter plugin',
    "pre_score": 'running PreScore plugin "{}"',
    "score": 'running Score plugins: plugin "{}" failed with',
    "normalize": 'running Normalize on Score plugins: plugin "{}" failed with',
    "post_filter": 'running PostFilter plugin "{}"',
    "reserve": 'running Reserve plugin "{}"',
    "permit": 'running Permit plugin "{}"',
    "pre_bind": 'running PreBind plugin "{}"',
    "bind": 'running Bind plugin "{}"',
    "post_bind": 'running PostBind plugin "{}"',
}

_collected: ContextVar[list[str] | None] = ContextVar("plugin_errors", default=None)


class PluginError(Exception):
    """Raised when a plugin fails. The message names the plugin and the extension point.

    `ours` is true for a built-in plugin, where the cause is an invalid object rather than a bug.
    """

    ours = False


class PluginWarning(UserWarning):
    """Warns a plugin's author about an error, in addition to the message on the pod."""


class GuardedPlugin(Extension):
    """A user's plugin, whose methods raise PluginError."""

    def call(self, method: str, *args: object) -> Any:
        default = vars(Plugin).get(method)
        if default is not None and getattr(self.guard.program, method) is default:
            return default(self, *args)
        try:
            return super().call(method, *args)
        except Mistake as mistake:
            if isinstance(mistake.error, PluginError):
                raise mistake.error from None
            raise make_plugin_error(cast(Plugin, self), method, mistake.problem) from mistake


def warn_plugin_error(error: PluginError) -> None:
    """Warn about an error in a user's plugin, including the line that failed."""
    if error.ours:
        return
    collected = _collected.get()
    if collected is not None and not collected:
        collected.append(str(error))
    cause = error.__cause__
    location = ""
    if isinstance(cause, Mistake) and cause.location is not None:
        filename, line = cause.location[0].co_filename, cause.location[1]
        location = f" (line {line} of {filename}: {linecache.getline(filename, line).strip()})"
    warnings.warn(f"{error}{location}", PluginWarning, stacklevel=2)


@contextmanager
def collect_first_plugin_error() -> Iterator[list[str]]:
    """Yield a list that receives the first error of a user's plugin inside the block.

    Python shows a warning only once, so the warnings do not tell which of several runs had one.
    """
    collected: list[str] = []
    token = _collected.set(collected)
    try:
        yield collected
    finally:
        _collected.reset(token)


def is_built_in(plugin: Plugin) -> bool:
    """Check whether a plugin is built in."""
    return plugin.built_in


def call_plugin(plugin: Plugin, method: str, *args: Any) -> Any:
    """Call a plugin method. Raises PluginError if a user's plugin fails."""
    return getattr(plugin, method)(*args)


def bind_plugin_method(plugin: Plugin, method: str) -> Callable[..., Any]:
    """Return a method that only some plugins define."""
    bound: Callable[..., Any] = getattr(plugin, method)
    return bound


def make_plugin_error(plugin: Plugin, method: str, text: str) -> PluginError:
    """Build a PluginError with the same prefix that the real framework uses."""
    prefix = ERROR_PREFIXES.get(method, f'running "{{}}" {method}').format(plugin.name)
    return PluginError(f"{prefix}: {text}")
