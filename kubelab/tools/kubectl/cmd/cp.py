"""kubectl cp: copy files and directories to and from a container with tar.

tar runs in the container, and the local side of the archive is handled here. Entries cannot escape
the destination directory. `--retries` is not supported.

Upstream: k8s.io/kubectl/pkg/cmd/cp.
"""

from __future__ import annotations

import io
import os
import tarfile
from pathlib import Path, PurePosixPath
from typing import NamedTuple

from kubelab.api.objects import Obj
from kubelab.tools.kubectl import filesystem, streaming
from kubelab.tools.kubectl.errors import CommandError, make_command_error
from kubelab.tools.kubectl.session import Session


class FileSpec(NamedTuple):
    """A source or destination: a path, plus the pod and namespace if it is remote."""

    path: str
    pod: str = ""
    namespace: str = ""


def copy(session: Session, args: list[str]) -> None:
    """Run `kubectl cp`."""
    if len(args) != 2:
        raise make_command_error("source and destination are required")
    source, target = (_parse_file_spec(session, text) for text in args)
    if source.pod and target.pod:
        raise make_command_error("one of src or dest must be a local file specification")
    if not source.pod and not target.pod:
        raise make_command_error("one of src or dest must be a remote file specification")
    if not source.path or not target.path:
        raise make_command_error("filepath can not be empty")
    session.namespace = (source.namespace or target.namespace) or session.namespace
    if source.pod:
        path = filesystem.resolve_output_path(target.path, "copying a file out of a pod")
        target = target._replace(path=path)
    if target.pod and not os.path.lexists(filesystem.resolve_path(source.path)):
        raise make_command_error(f"{source.path} doesn't exist in local filesystem")
    pod = session.get(streaming.POD, session.namespace, source.pod or target.pod)
    container = streaming.select_container(session, pod)
    if source.pod:
        _copy_from_pod(session, pod, container, source.path, Path(target.path))
    else:
        _copy_to_pod(
            session, pod, container, Path(filesystem.resolve_path(source.path)), target.path
        )


def _parse_file_spec(session: Session, text: str) -> FileSpec:
    """Parse `[NAMESPACE/]POD:PATH` or a local path."""
    name, colon, path = text.partition(":")
    if not colon:
        return FileSpec(text)
    if not name:
        raise make_command_error(
            "filespec must match the canonical format: [[namespace/]pod:]file/path"
        )
    parts = name.split("/")
    if len(parts) > 2 or not all(parts):
        return FileSpec(text)
    return FileSpec(path, parts[-1], parts[0] if len(parts) == 2 else "")


def _copy_to_pod(session: Session, pod: Obj, container: str, source: Path, target: str) -> None:
    """Copy to a container. If the target is a directory, copy into it."""
    name = target.rstrip("/") or "/"
    _, status = streaming.exec_in_container(session, pod, container, ["test", "-d", name])
    if status.get("status") == "Success":
        name = f"{name.rstrip('/')}/{source.absolute().name}"
    destination = PurePosixPath(name)
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w", format=tarfile.GNU_FORMAT) as archive:
        archive.add(source, arcname=destination.name)
    command = ["tar", "-xmf", "-", "-C", str(destination.parent)]
    if session.flags.on("no-preserve"):
        command[1:1] = ["--no-same-permissions", "--no-same-owner"]
    text = buffer.getvalue().decode("utf-8", "surrogateescape")
    _, status = streaming.exec_in_container(session, pod, container, command, text)
    _check_status(status)


def _copy_from_pod(session: Session, pod: Obj, container: str, source: str, target: Path) -> None:
    """Copy from a container, into an existing directory or to the given name."""
    command = ["tar", "cf", "-", source]
    count = len(session.err)
    text, status = streaming.exec_in_container(session, pod, container, command)
    if status.get("reason") == "NonZeroExitCode" and not text.strip("\0"):
        # For a missing file, kubectl prints tar's message on stdout and still exits with 0.
        session.out += session.err[count:]
        del session.err[count:]
        return
    _check_status(status)
    base = PurePosixPath(source.rstrip("/")).name
    # A file is copied into an existing directory, but a directory's contents are merged with it.
    destination = target / base if target.is_dir() and not _is_folder(text, source) else target
    data = io.BytesIO(text.encode("utf-8", "surrogateescape"))
    start = source.strip("/")
    with tarfile.open(fileobj=data, mode="r:") as archive:
        for entry in archive:
            rest = entry.name.strip("/")[len(start) :].strip("/")
            path = destination / rest if rest else destination
            if ".." in PurePosixPath(rest).parts:
                session.warn(f'warning: file "{path}" is outside target destination, skipping')
                continue
            inner = archive.extractfile(entry)
            if inner is None:
                path.mkdir(parents=True, exist_ok=True)
            else:
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_bytes(inner.read())


def _is_folder(text: str, source: str) -> bool:
    data = io.BytesIO(text.encode("utf-8", "surrogateescape"))
    with tarfile.open(fileobj=data, mode="r:") as archive:
        first = archive.next()
        return first is not None and first.isdir() and first.name.strip("/") == source.strip("/")


def _check_status(status: Obj) -> None:
    if status.get("reason") == "NonZeroExitCode":
        code = int(status["details"]["causes"][0]["message"])
        raise CommandError(f"command terminated with exit code {code}", 1)
    if status.get("status") != "Success":
        raise make_command_error(status.get("message", ""))
