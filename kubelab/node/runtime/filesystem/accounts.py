"""The users and groups in /etc/passwd and /etc/group."""

from __future__ import annotations

import re

PASSWD, GROUP = "/etc/passwd", "/etc/group"


def parse_ids(text: str) -> dict[str, int]:
    """Return the ID for each name in /etc/passwd or /etc/group."""
    return {name: int(id_) for name, id_ in re.findall(r"^([^:\n]+):[^:]*:(\d{1,10}):", text, re.M)}


def find_account(passwd: str, uid: int) -> tuple[int, str] | None:
    """Return the primary group and the home directory of a user, if it has an entry."""
    match = re.search(rf"^[^:\n]+:[^:]*:{uid}:(\d{{1,10}}):[^:]*:([^:]*):", passwd, re.M)
    return (int(match[1]), match[2]) if match else None


def list_group_ids(passwd: str, group: str, uid: int) -> list[int]:
    """Return the IDs of the groups that list a user as a member."""
    names = [name for name, id_ in parse_ids(passwd).items() if id_ == uid]
    rows = re.findall(r"^[^:\n]+:[^:\n]*:(\d{1,10}):(.+)", group, re.M)
    return [int(gid) for gid, members in rows if names and names[0] in members.split(",")]
