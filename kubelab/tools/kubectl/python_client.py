"""The connection of `Cluster.kubectl`, `%kubectl` and a pack's scripts to their cluster.

Programs rely on being the administrator here, so the user of the current context is ignored. Only
a flag selects another user. Programs also name users and files that do not exist, which earlier
releases accepted, so those cause a warning instead of an error.

Invariant: a kubeconfig file is only read, because it may be the caller's real one.
"""

from __future__ import annotations

import contextlib
import shlex
from collections.abc import Sequence
from datetime import datetime
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.formats import manifests
from kubelab.api.rest import Response
from kubelab.sim.interface import notices
from kubelab.tools.kubeconfig import access, loader
from kubelab.tools.kubectl import filesystem, identity, options
from kubelab.tools.kubectl.errors import CommandError, make_command_error
from kubelab.tools.kubectl.flags import Flags

NOTICE = (
    "kubelab: c.kubectl and %kubectl act as the administrator, although the current context names "
    "the user {user}. To act as {user}, add {flag}, or use the terminal."
)
FILE_NOT_CHANGED = (
    "kubelab: this command changes the simulated cluster's own kubeconfig, and not {path}. "
    "To build a kubeconfig file, use the terminal."
)
CONFIG_READERS = ("current-context", "get-clusters", "get-contexts", "get-users", "view")


class ServedTokens(dict[str, str]):
    """The administrator's token at each URL where a cluster has been served."""


class _AnnouncedUsers(set[str]):
    """The users of current contexts about which the notice has been shown."""


class PythonClient:
    """One command's kubeconfig and user. Creating it raises CommandError if they are invalid."""

    def __init__(self, cluster: ClusterLike, flags: Flags) -> None:
        self.cluster, self.overrides = cluster, identity.get_overrides(flags)
        self.warnings: list[str] = []
        # What the flags name, but does not exist.
        self._missing: list[str] = []
        verb, _, subcommand = flags.command.partition(" ")
        is_edit = verb == "config" and subcommand not in CONFIG_READERS
        self.kubeconfig = self._select_kubeconfig(is_edit=is_edit)
        is_local = verb in identity.LOCAL
        self.user = identity.ADMIN_USER if is_local else self._select_user()
        result = "" if is_local or self.is_restricted else " and acts as the administrator"
        self.warnings += [
            f"kubelab: {name} was not found, so this command ignores it{result}"
            for name in self._missing
        ]

    @property
    def now(self) -> datetime:
        return self.cluster.now

    @property
    def is_restricted(self) -> bool:
        return not identity.is_admin(self.user)

    def request(self, method: str, path: str, body: Any = None, headers: Any = None) -> Response:
        return identity.send_as(self.user, self.cluster, method, path, body, headers)

    def keep_config(self, config: dict[str, Any]) -> None:
        self.cluster.kubeconfig = config

    def _read_text(self, path: str) -> str | None:
        """Read one of the caller's files, or else the terminal's, which shares the kubeconfig."""
        # For a pack, a file outside its folder does not exist.
        with contextlib.suppress(OSError, ValueError, CommandError):
            return manifests.decode_text(filesystem.read_file(path))
        if self.cluster.get_terminal_state() is not None:
            with contextlib.suppress(OSError):
                return self.cluster.terminal_session.read_file(path)
        return None

    def _select_kubeconfig(self, *, is_edit: bool) -> dict[str, Any] | None:
        """Return the file that `--kubeconfig` names, or else drop the flag."""
        path = self.overrides.kubeconfig
        if path and is_edit:
            self.warnings.append(FILE_NOT_CHANGED.format(path=path))
        elif path:
            if (text := self._read_text(path)) is not None:
                return _parse_file(text, path)
            self._missing.append(f'the file "{path}" of --kubeconfig')
        self.overrides = self.overrides._replace(kubeconfig="")
        return self.cluster.kubeconfig

    def _select_user(self) -> access.User:
        overrides = self.overrides
        if not overrides.is_any_given:
            return identity.ADMIN_USER
        default = identity.build_default_config()
        config = loader.merge_contents({overrides.kubeconfig: self.kubeconfig or default})
        context = dict(overrides.names)
        if overrides.kubeconfig or overrides.context:
            name = overrides.context or config.data["current-context"]
            context = {**identity.get_context(config, name), **context}
        served_token = self._check_server(config, context.get("cluster") or "")
        user = context.get("user") or ""
        entry = config.get_entry("users", user) if user else None
        if user and entry is None:
            self._missing.append(f'the kubeconfig\'s user "{user}"')
        is_served_admin = served_token is not None and entry == _build_token_entry(served_token)
        if entry is None or is_served_admin:
            # The remaining flags then modify the administrator's entry.
            config = loader.merge_contents({"": default})
            overrides = overrides._replace(context="", names={})
        elif not overrides.kubeconfig:
            config.data["current-context"] = ""
        return identity.select_user(config, overrides, self._read_text)

    def _check_server(self, config: loader.Kubeconfig, name: str) -> str | None:
        """Refuse another cluster. Return the administrator's token if this is a served address."""
        url = str((config.get_entry("clusters", name) or {}).get("server") or identity.SERVER)
        served = self.cluster.caches.of(ServedTokens)
        if url != identity.SERVER and url not in served:
            flag = "--kubeconfig" if self.overrides.kubeconfig else "--context"
            raise make_command_error(
                f"{'--cluster' if 'cluster' in self.overrides.names else flag} selects the server "
                f"{url}, but this kubectl only reaches its own simulated cluster"
            )
        return served.get(url)


def _parse_file(text: str, path: str) -> dict[str, Any]:
    try:
        return loader.merge_contents({path: loader.parse_kubeconfig(text or "{}", path)}).data
    except loader.ConfigError as error:
        raise make_command_error(str(error)) from None


def _build_token_entry(token: str) -> dict[str, str]:
    return {"token": token} if token else {}


def announce_ignored_user(cluster: ClusterLike, args: str | Sequence[str]) -> None:
    """Say once that a command ignores the user of the current context."""
    config = loader.merge_contents({"": cluster.kubeconfig or {}})
    name = config.data["current-context"]
    user = (config.get_entry("contexts", name) or {}).get("user")
    announced = cluster.caches.of(_AnnouncedUsers)
    if (
        not user
        or user in announced
        or config.get_entry("users", user) == _build_token_entry(identity.ADMIN_TOKEN)
    ):
        return
    words = args.split() if isinstance(args, str) else [str(arg) for arg in args]
    words = words[1:] if words[:1] == ["kubectl"] else words
    has_chosen = identity.parse_overrides(words).is_any_given
    is_local = options.find_command(words)[0].partition(" ")[0] in identity.LOCAL
    # A check or an exercise that kubelab calls is not the user's own command.
    if not has_chosen and not is_local and not notices.is_called_back():
        announced.add(user)
        text = NOTICE.format(user=user, flag=shlex.quote(f"--context={name}"))
        cluster.caches.of(notices.Notices).show(f"user {user}", text)
