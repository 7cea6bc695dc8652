"""What nginx and httpd need from their user, capabilities and files in order to start.

As root, each prepares its files and then runs its workers as another user.

See also: `docs/reference/images.md`.

Upstream: ngx_create_paths and ngx_worker_process_init in nginx, and mod_unixd in httpd.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress

from kubelab.node.programs.nginx_config import Directive, find_directive
from kubelab.node.runtime import gaps
from kubelab.node.runtime.filesystem import accounts, base_images, modes
from kubelab.node.runtime.filesystem.files import FileSystem, get_errno
from kubelab.node.runtime.filesystem.refusals import Cause
from kubelab.node.runtime.process import Process

HTTPD_PID_FILE, HTTPD_ID = "/usr/local/apache2/logs/httpd.pid", 33
# Root can always start a server if it has these and a writable root filesystem.
USUAL_CAPABILITIES = ("CHOWN", "DAC_OVERRIDE", "SETGID", "SETUID")
NOT_PERMITTED = "1: Operation not permitted"


class StartRefused(Exception):
    """Raised with a server's own message when it refuses to start."""

    def __init__(self, message: str, exit_code: int = 1) -> None:
        super().__init__(message)
        self.exit_code = exit_code


def describe_errno(error: OSError) -> str:
    """Format an error as nginx does, such as `13: Permission denied`."""
    return "{}: {}".format(*get_errno(error))


def has_official_files(process: Process, name: str) -> bool:
    """Check whether the files of a server's image are known, along with their owners."""
    return base_images.get_family(process.image) == name and process.record.contents != "unknown"


def mark_guess(process: Process) -> None:
    """Record that a server runs only because of the name of an image whose contents are unknown."""
    if process.record.contents == "unknown" and process.custom is None:
        gaps.mark(process, gaps.build_gap(Cause.GUESSED, process.config.image))


def report_unread(process: Process, folder: str) -> bool:
    """Say so if a volume supplies files in a folder that a real server reads and this one not."""
    for mount in process.files.mounts:
        if f"{mount.container_path}/".startswith(f"{folder}/"):
            process.log(f"kubelab: {mount.container_path} is not read, so it has no effect")
            gaps.mark(process, gaps.build_gap(Cause.UNREAD_FILE, mount.container_path))
            return True
    return False


def follow_run_link(files: FileSystem, path: str) -> str:
    """Return a path under /run or /var/run, which are one directory, as a volume has mounted it."""
    other = path.removeprefix("/var") if path.startswith("/var/") else f"/var{path}"
    is_linked = path.startswith(("/run/", "/var/run/"))
    return other if is_linked and files.is_mounted(other) and not files.is_mounted(path) else path


def find_account(files: FileSystem, name: str) -> modes.User | None:
    """Return the IDs of a user of the image."""
    passwd = files.text(accounts.PASSWD) or ""
    uid = accounts.parse_ids(passwd).get(name)
    account = None if uid is None else accounts.find_account(passwd, uid)
    return None if uid is None or account is None else (uid, account[0], ())


def get_nginx_worker(process: Process, directives: Sequence[Directive]) -> modes.User | None:
    """Return the user to which nginx switches its workers, or None if they keep its own."""
    if process.files.user[0] or not has_official_files(process, "nginx"):
        return None
    worker = find_account(process.files, (find_directive(directives, "user") or ("nginx",))[0])
    return worker if worker and worker[0] else None


def _is_unrestricted(files: FileSystem) -> bool:
    return not files.read_only and all(map(files.has_capability, USUAL_CAPABILITIES))


def prepare_nginx(
    process: Process, directives: Sequence[Directive], worker: modes.User | None
) -> None:
    """Create nginx's temporary directories and its PID file. Raises StartRefused."""
    files = process.files
    if _is_unrestricted(files) or not has_official_files(process, "nginx"):
        return
    for directive, folder in base_images.NGINX_TEMP_PATHS.items():
        path = (find_directive(directives, directive) or (f"/var/cache/nginx/{folder}",))[0]
        call = f'mkdir() "{path}"'
        try:
            if not files.is_directory(place := follow_run_link(files, path)):
                files.make_directory(place)
            owner = modes.get_owner(files.get_entry(place))
            if worker and owner[0] != worker[0]:
                call = f'chown("{path}", {worker[0]})'
                mode = modes.get_mode(files.get_entry(place), directory=True)
                files.change(place, mode, (worker[0], owner[1]))
        except OSError as error:
            raise StartRefused(f"nginx: [emerg] {call} failed ({describe_errno(error)})") from None
    path = _get_nginx_pid_file(directives)
    place = follow_run_link(files, path.replace("/var/run/", "/run/"))
    # A build may have edited the real configuration's `pid` line, which the simulated one lacks.
    if process.custom is not None and place.startswith("/run/"):
        return
    try:
        files.write(place, f"{process.pid}\n")
    except OSError as error:
        message = f'nginx: [emerg] open() "{path}" failed ({describe_errno(error)})'
        raise StartRefused(message) from None


def _get_nginx_pid_file(directives: Sequence[Directive]) -> str:
    return (find_directive(directives, "pid") or ("/run/nginx.pid",))[0]


def update_pid_file(process: Process, name: str, directives: Sequence[Directive]) -> None:
    """Write the PID of a running server for probes and scripts, or remove it after an exit."""
    files = process.files
    path = HTTPD_PID_FILE if name == "httpd" else _get_nginx_pid_file(directives)
    path = path.replace("/var/run/", "/run/")
    # /var/run is a link to /run in a real image, but a directory of its own here.
    for place in (path, f"/var{path}") if path.startswith("/run/") else (path,):
        # A server that needs the file has already refused to start, so no refusal is recorded.
        is_writable = not files.read_only or files.is_mounted(place)
        if not is_writable or not files.can_access(place.rpartition("/")[0], modes.WRITE):
            continue
        with suppress(OSError):
            if not process.exited:
                files.write(place, f"{process.pid}\n")
            elif files.is_file(place):
                files.remove(place)


def start_nginx_workers(process: Process, worker: modes.User | None) -> bool:
    """Return whether the workers can switch their user. Without them, nginx never answers."""
    for call, number in (("setgid", worker[1]), ("setuid", worker[0])) if worker else ():
        if not process.files.try_capability(call.upper(), call):
            process.log(f"[emerg] {call}({number}) failed ({NOT_PERMITTED})")
            process.log("[alert] worker process exited with fatal code 2 and cannot be respawned")
            return False
    return True


def prepare_httpd(process: Process) -> None:
    """Create httpd's PID file, and switch the user of its children. Raises StartRefused."""
    files = process.files
    # httpd's configuration is not read, and a mounted one or that of a built image may well differ.
    if report_unread(process, "/usr/local/apache2/conf"):
        return
    if _is_unrestricted(files) or process.custom or not has_official_files(process, "httpd"):
        return
    try:
        files.write(HTTPD_PID_FILE, f"{process.pid}\n")
    except OSError as error:
        message = f"({describe_errno(error)}) AH00099: could not create {HTTPD_PID_FILE}"
        raise StartRefused(f"[core:error] {message}") from None
    for call, text in (
        ("setgid", f"AH02156: setgid: unable to set group id to Group {HTTPD_ID}"),
        ("setuid", f"AH02162: setuid: unable to change to uid: {HTTPD_ID}"),
    ):
        if not files.user[0] and not files.try_capability(call.upper(), call):
            raise StartRefused(f"[unixd:alert] ({NOT_PERMITTED}) {text}")
