"""The commands that add users and groups to an image during a build.

Upstream: useradd and groupadd from shadow, and the adduser and addgroup of BusyBox and Debian.
"""

from __future__ import annotations

from functools import partial
from itertools import count
from typing import TYPE_CHECKING

from kubelab.api.command_line import NotSimulated, Options, Syntax
from kubelab.node.runtime.filesystem.accounts import GROUP, PASSWD, parse_ids

if TYPE_CHECKING:
    from kubelab.node.programs.shell.language.script import Script

# The users that common base images define. Each has a group with the same name and ID.
BASE_USERS = {"nginx": 101, "www-data": 33, "daemon": 1, "node": 1000, "nonroot": 65532}
USERADD = Syntax(
    "uid|u= gid|g= home|d|home-dir= shell|s= system|r m|create-home no-create-home|M groups|G=",
    harmless="c|comment= p|password= l|no-log-init U|user-group o|non-unique",
)
ADDUSER = Syntax(
    "uid|u= gid|G|ingroup= home|h= shell|s= system|S no-create-home|H",
    harmless="g|gecos|comment= D|disabled-password disabled-login group q|quiet",
)
ADDGROUP = Syntax("gid|g= system|r|S", harmless="f|force o|non-unique q|quiet")


def _add_member(script: Script, user: str, group: str) -> None:
    """Add a user to a group that is given by its name or ID."""
    rows = [line.split(":") for line in (script.files.text(GROUP) or "").splitlines()]
    row = next((row for row in rows if len(row) == 4 and group in (row[0], row[2])), None)
    if row is None:
        script.error(f"kubelab: {user} is not added to {group}: the group is not simulated")
        return
    row[3] = f"{row[3]},{user}".lstrip(",")
    script.files.write(GROUP, "".join(":".join(row) + "\n" for row in rows))


def _choose_id(command: str, options: Options, taken: dict[str, int]) -> int:
    """Return the first free ID. The shadow tools count system accounts down from 999."""
    system_ids = count(999, -1) if command.endswith("add") else count(100)
    candidates = system_ids if "system" in options else count(1000)
    return next(id_ for id_ in candidates if id_ not in taken.values())


def _get_new_name(options: Options, taken: dict[str, int]) -> str:
    if not options.operands:
        raise ValueError("a name is required")
    if len(options.operands) > 1:
        raise NotSimulated("adding a user to another group")
    if options.operands[0] in taken and "f" not in options:
        raise ValueError(f"'{options.operands[0]}' already exists")
    return options.operands[0]


def add_group(command: str, script: Script, args: list[str]) -> int:
    """Run `groupadd` or `addgroup`."""
    options, groups = ADDGROUP.parse(args), parse_ids(script.files.text(GROUP) or "")
    name = _get_new_name(options, groups)
    gid = options.get_number("gid", _choose_id(command, options, groups))
    if name not in groups:
        script.files.write(GROUP, f"{name}:x:{gid}:\n", append=True)
    return 0


def add_user(command: str, script: Script, args: list[str]) -> int:
    """Run `useradd` or `adduser`."""
    options, files = (USERADD if command == "useradd" else ADDUSER).parse(args), script.files
    users, groups = (parse_ids(files.text(path) or "") for path in (PASSWD, GROUP))
    name = _get_new_name(options, users)
    uid = options.get_number("uid", _choose_id(command, options, users))
    group, home = options.get("gid", name), options.get("home", f"/home/{name}")
    gid = int(group) if group.isdecimal() else {**BASE_USERS, **groups}.get(group, uid)
    if not group.isdecimal() and group not in groups:
        files.write(GROUP, f"{group}:x:{gid}:\n", append=True)
    entry = f"{name}:x:{uid}:{gid}::{home}:{options.get('shell', '/bin/sh')}\n"
    files.write(PASSWD, entry, append=True)
    for other in options.get_list("groups"):
        _add_member(script, name, other)
    has_home = "m" in options if command == "useradd" else "no-create-home" not in options
    if has_home and not files.is_directory(home):
        files.make_directory(home)
        files.change(home, 0o755, (uid, gid))
    return 0


COMMANDS = {
    **{name: partial(add_user, name) for name in ("useradd", "adduser")},
    **{name: partial(add_group, name) for name in ("groupadd", "addgroup")},
}
