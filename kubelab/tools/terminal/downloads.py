"""Download the manifests whose URLs a person has typed into a notebook's command line.

`Downloader` is the terminal's only access to the network, and it runs before the command does. Its
results are recorded along with the files from the notebook's folder. kubectl only reads those
copies, so a script or a replay never downloads anything.

See also: `docs/reference/terminal.md`.
"""

from __future__ import annotations

import re
import sys

from kubelab.api.formats import manifests
from kubelab.api.links import is_url
from kubelab.network.plugin_manifests import find_manifest
from kubelab.tools.kubectl import filesystem
from kubelab.tools.kubectl.errors import CommandError, make_command_error
from kubelab.tools.terminal.command_text import LOGIN, LOGOUT, NESTED_SHELL, URL, PathReader
from kubelab.tools.terminal.computer import Computer, DownloadFailure

MAX_URLS = 20
# A notebook holds several copies of a task's record, and the grader limits a notebook's size.
MAX_TASK_BYTES = 1_000_000
IS_IN_BROWSER = sys.platform == "emscripten"
# The value of every variable that the typed lines do not assign. A script may have set it.
UNKNOWN = "\0"
PASTE_ADVICE = (
    "Open the URL in your browser, and paste its text into a file or into the workbench's "
    "+ Add > Anything, as YAML…"
)


class Downloader:
    """Downloads what the commands of one input name, and adds it to that input's `copies`."""

    def __init__(self, computer: Computer, copies: dict[str, str | None]) -> None:
        self.computer, self.copies = computer, copies
        aliases = {name: text for name, text in computer.shell.aliases.items() if "/" not in text}
        self._paths = PathReader(lambda _: UNKNOWN, aliases)
        self._urls: set[str] = set()
        self._size = 0
        # The number of shells on nodes or in pods that the pasted lines may have left open.
        self._remote_shells = 0
        computer.download_failures = {}

    def read_command(self, command: str) -> list[str]:
        """Download the manifests that a command gives to kubectl, and return the announcements."""
        if IS_IN_BROWSER:
            return []
        notices = []
        is_remote = self._remote_shells > 0
        for url, use, _ in self._paths.iter_paths(command):
            if use == LOGIN or (use == NESTED_SHELL and is_remote):
                self._remote_shells += 1
            elif use == LOGOUT and self._remote_shells:
                self._remote_shells -= 1
            if use != URL or UNKNOWN in url or url in self._urls or _is_network_plugin(url):
                continue
            if is_remote:
                self.computer.download_failures[url] = DownloadFailure(
                    f"kubelab: {url} was not downloaded, because an earlier line of this paste "
                    "may open a shell on a node or in a pod. Enter the command by itself."
                )
                continue
            self._urls.add(url)
            text = self._try_download(url)
            # None removes an earlier version, which the command must not quietly use.
            if (
                self.computer.copied_files.get(url) != text
                or url in self.computer.unrecorded_copies
            ):
                self.copies[url] = text
            if text is not None:
                notices.append(f"downloaded {url}. Work that you save or hand in includes it.")
        return notices

    def _try_download(self, url: str) -> str | None:
        try:
            return self._download(url)
        except CommandError as error:
            failure = DownloadFailure(error.text, isinstance(error, filesystem.NoResponseError))
        except manifests.ManifestError:
            # The parser's error would quote the page, of which nothing may be kept.
            failure = DownloadFailure(
                f"error: {url} is not a valid manifest of Kubernetes objects, so kubelab discarded "
                "it. Use the URL of the raw YAML or JSON file, not of a page that shows it."
            )
        self.computer.download_failures[url] = failure
        return None

    def _download(self, url: str) -> str:
        """Return the text at a URL. Raises CommandError or ManifestError."""
        self._check_limits(url)
        text = filesystem.download_manifest(url)
        self._size += len(text)
        self._check_limits(url)
        if self.computer.keeps_task_files:
            self._check_task_limit(url, text)
        _require_objects(url, text)
        return text

    def _check_task_limit(self, url: str, text: str) -> None:
        kept = {**self.computer.copied_files, **self.copies, url: text}
        size = sum(len(copy.encode()) for name, copy in kept.items() if copy and is_url(name))
        if size > MAX_TASK_BYTES:
            raise make_command_error(
                f"{url}: a task is limited to {MAX_TASK_BYTES // 10**6} MB of downloads, because "
                "they are handed in with it. Apply this manifest in the sandbox instead."
            )

    def _check_limits(self, url: str) -> None:
        if len(self._urls) > MAX_URLS or self._size > manifests.MAX_MANIFEST_BYTES:
            raise make_command_error(
                f"{url}: one input is limited to {MAX_URLS} URLs and "
                f"{manifests.MAX_MANIFEST_BYTES // 10**6} MB of downloads. Apply it separately."
            )


def _require_objects(url: str, text: str) -> None:
    """Raise CommandError for a manifest with a syntax error, and ManifestError for other text."""
    try:
        objects = manifests.load(text)
    except manifests.ManifestError as error:
        is_manifest = re.search(r"(?m)^apiVersion:", text) and not text.lstrip().startswith("<")
        if is_manifest and str(error).startswith(f"{manifests.YAML_ERROR_PREFIX}yaml: line "):
            raise make_command_error(f"error parsing {url}: {error}") from None
        raise
    if not objects:
        raise manifests.ManifestError("there are no objects")


def read_download(computer: Computer, url: str) -> str:
    """Return the recorded text of a URL. Raises CommandError with the reason if there is none."""
    if url in computer.copied_files:
        return computer.copied_files[url]
    reason = "this terminal downloads only a URL that you type in full at a notebook's prompt"
    if IS_IN_BROWSER:
        reason = "the terminal has no internet access on this site"
    refusal = DownloadFailure(f"kubelab: {url} was not downloaded, because {reason}.", True)
    failure = computer.download_failures.get(url, refusal)
    if not failure.can_paste or _is_network_plugin(url):
        raise CommandError(failure.error)
    computer.missed_downloads += 1
    raise CommandError(f"{failure.error}\nkubelab: {PASTE_ADVICE}")


def _is_network_plugin(url: str) -> bool:
    """Check whether kubectl has its own answer for a URL, which is the same online and offline."""
    try:
        return find_manifest(url) is not None
    except LookupError:
        return True
