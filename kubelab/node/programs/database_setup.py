"""What a database needs from its user, capabilities and directories in order to start.

As root, an official image's entrypoint gives the data directory to the server's account, and then
switches to that account. Any other user must already be able to write there. Each function raises
StartRefused with the real program's message.

Upstream: docker-entrypoint.sh in the official images, PostgreSQL's initdb, and the servers.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import suppress

from kubelab.node.programs.server_setup import (
    StartRefused,
    find_account,
    follow_run_link,
    has_official_files,
)
from kubelab.node.runtime.filesystem import modes
from kubelab.node.runtime.filesystem.base_images import SERVICE_ACCOUNTS
from kubelab.node.runtime.filesystem.disk import ACCOUNTS_FILE, normalize_path
from kubelab.node.runtime.filesystem.files import FileSystem, get_errno
from kubelab.node.runtime.filesystem.refusals import Cause
from kubelab.node.runtime.process import Process

DUMP_FILE = "dump.rdb"
# The version that a tag without a number stands for.
NEWEST_POSTGRES = 18
DATA_DIRECTORIES = {
    "postgres": "/var/lib/postgresql/data",
    "mysql": "/var/lib/mysql",
    "mariadb": "/var/lib/mysql",
    "mongo": "/data/db",
}
SOCKET_DIRECTORIES = {
    "postgres": "/var/run/postgresql",
    "mysql": "/var/run/mysqld",
    "mariadb": "/run/mysqld",
}
# The files that each server creates, with its exit code and message if it cannot. `{data}` is the
# data directory, `{reason}` is an error's text, and `{errno}` is its number.
CREATED_FILES = {
    "postgres": (
        ("{data}/postmaster.pid", 1, 'FATAL:  could not create lock file "{path}": {reason}'),
        (
            "/var/run/postgresql/.s.PGSQL.5432.lock", 1,
            'FATAL:  could not create lock file "{path}": {reason}',
        ),
    ),
    "mysql": (
        (
            "{data}/is_writable", 1,
            "mysqld: Can't create/write to file '{path}' (OS errno {errno} - {reason})",
        ),
        (
            "/tmp/ibXXXXXX", 1,
            "mysqld: Can't create/write to file '{path}' (OS errno {errno} - {reason})",
        ),
        (
            "/var/run/mysqld/mysqld.sock.lock", 1,
            "[ERROR] [MY-010273] [Server] Could not create unix socket lock file {path}.",
        ),
    ),
    "mariadb": (
        (
            "{data}/aria_log_control", 1,
            "[ERROR] mariadbd: Can't create/write to file '{path}' (Errcode: {errno} \"{reason}\")",
        ),
        (
            "/tmp/ibXXXXXX", 1,
            "[ERROR] mariadbd: Can't create/write to file '{path}' (Errcode: {errno} \"{reason}\")",
        ),
        (
            "/run/mysqld/mysqld.sock", 1,
            "[ERROR] Can't start server : Bind on unix socket: {reason}",
        ),
    ),
    "mongo": (
        (
            "{data}/mongod.lock", 100,
            "IllegalOperation: Attempted to create a lock file on a read-only directory: {data}",
        ),
        ("/tmp/mongodb-27017.sock", 48, "Failed to set up listener: {reason}"),
    ),
    "rabbitmq": (
        ("{data}/.erlang.cookie", 1, "Failed to create cookie file '{path}': {reason}"),
    ),
}  # fmt: skip
# Options and configuration files are not simulated, and these could move the files above.
PATH_OPTIONS = re.compile(
    r"(?:^| )(?:-[Dkf]|--config\S*|--defaults\S*|--datadir|--tmpdir|--socket|--dbpath)(?:[ =/]|$)"
    r"|unix_?socket|data_directory|config_file",
    re.IGNORECASE,
)
CONFIGURATION_PATHS = ("/etc/mysql", "/etc/my.cnf", "/etc/postgresql", "/etc/mongo")
ROOT_REFUSALS = {
    "postgres": (
        '"root" execution of the PostgreSQL server is not permitted.\n'
        "The server must be started under an unprivileged user ID to prevent\n"
        "possible system security compromise.",
        1,
    ),
    "memcached": ("must add '-u root' to start as root", 64),
}


def get_data_directory(process: Process, name: str) -> str:
    """Return the directory in which a server keeps its data, or "" if that is not simulated."""
    if name == "postgres" and process.env.get("PGDATA"):
        return normalize_path(process.env["PGDATA"], process.working_dir)
    others = {"redis": process.working_dir, "rabbitmq": "/var/lib/rabbitmq"}
    return DATA_DIRECTORIES.get(name) or others.get(name, "")


def _get_major_version(process: Process) -> int | None:
    match = re.match(r"\d{1,4}", process.image.tag)
    return int(match[0]) if match else None


def get_data_version(process: Process, name: str) -> str:
    """Return the major version of an official PostgreSQL, or "" if it is unknown."""
    tag = process.image.tag
    if name != "postgres" or not has_official_files(process, name):
        return ""
    # Before version 10, a major version had two numbers.
    if match := re.match(r"[89]\.\d|[1-9]\d(?!\d)", tag):
        return match[0]
    return "" if process.image.digest or tag[:1].isdecimal() else str(NEWEST_POSTGRES)


def check_data_version(process: Process, name: str, stored: str) -> None:
    """Refuse the data of another major version of PostgreSQL, if both versions are known."""
    version = get_data_version(process, name)
    if not (stored and version) or stored == version or process.is_resumed:
        return
    process.files.record_refusal(Cause.OTHER_VERSION, stored, version=version)
    raise StartRefused(
        "FATAL:  database files are incompatible with server\n"
        f"DETAIL:  The data directory was initialized by PostgreSQL version {stored}, which is "
        f"not compatible with this version {version}."
    )


def run_entrypoint(process: Process, name: str) -> None:
    """Create a server's directories and, as root, hand them over to its account and become that."""
    files, data = process.files, get_data_directory(process, name)
    if not process.entrypoint or not data:
        return
    if name != "redis":
        _create_directories(files, name, data)
    account_name = SERVICE_ACCOUNTS[name][0]
    account = find_account(files, account_name)
    if files.user[0] or account is None:
        return
    # Since version 8, Redis stays root if it cannot switch, and only warns about its files.
    is_lenient = name == "redis" and (_get_major_version(process) or 8) >= 8
    if is_lenient and not (files.has_capability("SETUID") and files.has_capability("SETGID")):
        return
    if process.is_resumed:
        # The files of an opened cluster keep their owners, and earlier releases ran Redis as root.
        with files.as_user(account):
            can_save = all(
                files.can_access(path, modes.WRITE)
                for path in (data, f"{data}/{DUMP_FILE}")
                if path == data or files.is_file(path)
            )
        process.become(user=account if can_save else None)
        return
    socket = follow_run_link(files, SOCKET_DIRECTORIES.get(name, data))
    for folder in dict.fromkeys((data, socket)):
        try:
            _hand_over(files, folder, account[0])
        except StartRefused:
            if not is_lenient:
                raise
    if not all(files.try_capability(one, "gosu") for one in ("SETGID", "SETUID")):
        raise StartRefused(f'error: failed switching to "{account_name}": operation not permitted')
    process.become(user=account)


def _create_directories(files: FileSystem, name: str, data: str) -> None:
    try:
        if not files.is_directory(data):
            files.make_directory(data)
    except OSError as error:
        reason = get_errno(error)[1]
        raise StartRefused(f"mkdir: cannot create directory '{data}': {reason}") from None
    socket = follow_run_link(files, SOCKET_DIRECTORIES.get(name, data))
    if not files.is_directory(socket):
        # The server reports it later if this directory is missing.
        with suppress(OSError):
            files.make_directory(socket)


def _hand_over(files: FileSystem, folder: str, uid: int) -> None:
    """Give a user whatever it does not yet own in a directory."""
    for path in _walk(files, folder) if files.is_directory(folder) and folder != "/" else ():
        entry = files.get_entry(path)
        owner, mode = (
            modes.get_owner(entry),
            modes.get_mode(entry, directory=files.is_directory(path)),
        )
        try:
            if owner[0] != uid:
                files.change(path, mode, (uid, owner[1]))
        except OSError as error:
            reason = get_errno(error)[1]
            raise StartRefused(f"chown: changing ownership of '{path}': {reason}") from None


def _walk(files: FileSystem, path: str) -> Iterator[str]:
    """Yield a directory's contents and then the directory, which root may not enter afterward."""
    if path in files.links:
        return
    for name in files.names(path) if files.is_directory(path) else ():
        yield from _walk(files, f"{path}/{name}")
    yield path


def check_user(process: Process, name: str) -> None:
    """Refuse to run as root, if the server does."""
    names_user = any(word.startswith(("-u", "--user")) for word in process.argv)
    if name in ROOT_REFUSALS and not process.files.user[0] and not names_user:
        process.files.record_refusal(Cause.REFUSES_ROOT, name)
        raise StartRefused(*ROOT_REFUSALS[name])


def _has_usual_paths(process: Process) -> bool:
    """Check that nothing that kubelab ignores could have moved the server's files."""
    is_configured = any(
        mount.container_path.startswith(CONFIGURATION_PATHS) for mount in process.files.mounts
    )
    return not is_configured and not PATH_OPTIONS.search(" ".join(process.argv[1:]))


def check_database_exists(process: Process, name: str) -> None:
    """Refuse to start PostgreSQL on the image's empty directory, without its entrypoint."""
    files, data = process.files, get_data_directory(process, name)
    # A script, or a container that shares the volume, may have run a tool that is not simulated.
    is_direct = process.main is process and process.config.command[:1] == process.argv[:1]
    if name != "postgres" or process.entrypoint or not _has_usual_paths(process):
        return
    if is_direct and not files.is_mounted(data):
        files.record_refusal(Cause.NOT_INITIALIZED, data)
        raise StartRefused(
            "postgres: could not access the server configuration file "
            f'"{data}/postgresql.conf": No such file or directory',
            2,
        )


def check_new_directory(process: Process, name: str) -> None:
    """Check a data directory in which the entrypoint is about to create a database."""
    files, data = process.files, get_data_directory(process, name)
    if not process.entrypoint or name not in ("postgres", "mysql") or not _has_usual_paths(process):
        return
    names = [one for one in files.names(data) if one != ACCOUNTS_FILE]
    if ("PG_VERSION" if name == "postgres" else "mysql") in names:
        return
    if name == "postgres":
        _check_old_mount(process, data)
        _check_for_initdb(files, data, names)
        return
    names = [one for one in names if not one.startswith(".")]
    line, is_old = " ".join(process.argv), (_get_major_version(process) or 8) < 8
    if not is_old or "lost+found" in line:
        names = [one for one in names if one != "lost+found"]
    # Version 5.6 was initialized by a script, which accepted other files.
    if names and not process.image.tag.startswith(("5.5", "5.6")):
        files.record_refusal(Cause.DIRECTORY_NOT_EMPTY, data, names=names[:3])
        raise StartRefused(
            "[ERROR] --initialize specified but the data directory has files in it. Aborting."
        )


def _check_old_mount(process: Process, data: str) -> None:
    """Refuse a volume where versions before 18 kept their data, as the entrypoint does."""
    # A digest alone does not say which version it is.
    newest = 0 if process.image.digest and not process.image.tag else NEWEST_POSTGRES
    is_mounted = any(one.container_path.rstrip("/") == data for one in process.files.mounts)
    if is_mounted and (_get_major_version(process) or newest) >= 18 and "PGDATA" not in process.env:
        process.files.record_refusal(Cause.OLD_DATA_DIRECTORY, data)
        raise StartRefused(
            "Error: in 18+, these Docker images are configured to store database data in a\n"
            '       format which is compatible with "pg_ctlcluster" (specifically, using\n'
            "       major-version-specific directory names).\n"
            "       Counter to that, there appears to be PostgreSQL data in:\n"
            f"         {data} (unused mount/volume)"
        )


def _check_for_initdb(files: FileSystem, data: str, names: list[str]) -> None:
    if not files.try_access(data, modes.READ):
        raise StartRefused(f'initdb: error: could not access directory "{data}": Permission denied')
    if names:
        files.record_refusal(Cause.DIRECTORY_NOT_EMPTY, data, names=names[:3])
        lines = [f'initdb: error: directory "{data}" exists but is not empty']
        if names == ["lost+found"]:
            lines.append(
                "initdb: detail: It contains a lost+found directory, perhaps due to it being a "
                "mount point."
            )
        raise StartRefused("\n".join(lines))
    try:
        files.change(data, 0o700, modes.get_owner(files.get_entry(data)))
    except OSError as error:
        if isinstance(error, PermissionError):
            _record_wrong_owner(files, data)
        reason = get_errno(error)[1]
        raise StartRefused(
            f'initdb: error: could not change permissions of directory "{data}": {reason}'
        ) from None


def _record_wrong_owner(files: FileSystem, data: str) -> None:
    owner = list(modes.get_owner(files.get_entry(data)))
    files.record_refusal(Cause.WRONG_OWNER, data, uid=files.user[0], owner=owner)


def check_append_directory(process: Process, name: str) -> None:
    """Check that Redis can create its append-only files."""
    try:
        process.files.check_writable(f"{get_data_directory(process, name)}/appendonlydir")
    except OSError as error:
        message = f"Can't open or create append-only dir appendonlydir: {get_errno(error)[1]}"
        raise StartRefused(message) from None


def check_files(process: Process, name: str) -> None:
    """Check that a server can create the files that it needs while it runs."""
    files, data = process.files, get_data_directory(process, name)
    if name not in CREATED_FILES or not _has_usual_paths(process):
        return
    is_foreign = modes.get_owner(files.get_entry(data))[0] != files.user[0]
    if name == "postgres" and process.entrypoint and is_foreign:
        _record_wrong_owner(files, data)
        raise StartRefused(f'FATAL:  data directory "{data}" has wrong ownership')
    for template, exit_code, message in CREATED_FILES.get(name, ()):
        path = template.replace("{data}", data)
        if path.startswith("/tmp/") and name != "mongo" and process.env.get("TMPDIR"):
            continue
        try:
            files.check_writable(follow_run_link(files, path))
        except OSError as error:
            errno, reason = get_errno(error)
            text = message.format(path=path, data=data, errno=errno, reason=reason)
            raise StartRefused(text, exit_code) from None
