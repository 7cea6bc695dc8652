"""The folder of manifests that a learner writes in a task, and takes along to the next one.

Files are kept by their path from the terminal's home directory, such as `shop/pod.yaml`.
"""

from __future__ import annotations

import io
import posixpath
import zipfile
from collections.abc import Mapping
from contextlib import suppress
from itertools import chain

from kubelab.api.formats.manifests import ManifestError, expand_list, iter_documents
from kubelab.api.objects import get
from kubelab.learn.packs.items import ScriptCommand
from kubelab.learn.packs.playing.runner import CommandFailedError, CommandResult, Runner
from kubelab.tools.terminal.computer import HOME
from kubelab.tools.terminal.notebook_folder import MANIFEST_SUFFIXES
from kubelab.tools.terminal.session import TerminalSession


def is_manifest(path: str, folder: str) -> bool:
    """Check whether `kubectl apply -f FOLDER` reads a file."""
    return posixpath.dirname(path) == folder and path.endswith(MANIFEST_SUFFIXES)


def read_manifests(session: TerminalSession, folder: str) -> dict[str, str]:
    """Return the files that `kubectl apply -f FOLDER` would read, in the same order."""
    return {
        path: session.read_file(f"{HOME}/{path}")
        for path in sorted(session.list_files())
        if is_manifest(path, folder)
    }


def apply_manifests(runner: Runner, files: Mapping[str, str]) -> None:
    """Make these the runner's files, and apply their folder. Raises CommandFailedError."""
    runner.read_manifests = dict(files).copy
    session = TerminalSession(runner.cluster)
    session.copy_files(files)
    step = ScriptCommand(0, "kubectl", f"apply -f {runner.item.manifests}/")
    runner.limit_events()
    if status := session.run(step.shown).status:
        raise CommandFailedError(CommandResult(step, status, "", session.last_error))


def find_file(files: Mapping[str, str], target: str) -> str:
    """Return the path of the file that defines an object such as `pod web`, if there is one."""
    for path, text in files.items():
        with suppress(ManifestError):
            for obj in chain.from_iterable(map(expand_list, iter_documents(text))):
                if target == f"{obj['kind'].lower()} {get(obj, 'metadata', 'name')}":
                    return path
    return ""


def build_archive(files: Mapping[str, str]) -> bytes:
    """Return the files as a zip file."""
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w") as archive:
        for path, text in files.items():
            try:
                data = text.encode("utf-8", "surrogateescape")
            except UnicodeEncodeError:
                data = text.encode("utf-8", "replace")
            archive.writestr(zipfile.ZipInfo(path), data)
    return buffer.getvalue()
