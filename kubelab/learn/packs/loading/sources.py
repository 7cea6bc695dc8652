"""Load packs from local archives and URLs.

    week3.zip          https://example.org/week3.zip           a pack
    week3.zip/refused  https://example.org/week3.zip#refused   an item in it
    https://example.org/refused.yaml                           a single item
    https://github.com/OWNER/REPOSITORY/tree/BRANCH/FOLDER

See `github.py` for the other GitHub URLs.
"""

from __future__ import annotations

import os
import re
from pathlib import Path, PurePosixPath
from urllib.parse import unquote, urlsplit

from kubelab.api import links
from kubelab.api.links import DownloadError
from kubelab.learn.packs.loading import archives, github
from kubelab.learn.packs.loading.archives import MAX_ARCHIVE_BYTES, PackFiles

_LINK = re.compile(r"https?://|(?:www\.)?github\.com/", re.I)


def is_url_or_archive(what: str) -> bool:
    """Check whether a pack must be downloaded or unpacked first."""
    return _LINK.match(what) is not None or (
        _split_archive_path(what)[0] != "" and not Path(what).is_dir()
    )


def fetch_pack(what: str) -> PackFiles:
    """Load a pack from an archive or URL into memory. Raises DownloadError on failure."""
    if _LINK.match(what):
        return _download(what if "://" in what else f"https://{what}")
    file, item = _split_archive_path(what)
    try:
        with open(file, "rb") as stream:
            data = stream.read(MAX_ARCHIVE_BYTES + 1)
    except OSError as error:
        raise DownloadError(f"{file}: {error.strerror}") from None
    return archives.read_archive(Path(file).name, data).find_pack(item)


def _split_archive_path(what: str) -> tuple[str, str]:
    """Split a path into a local archive and an item within it."""
    if archives.is_archive(what):
        return what, ""
    file, _, item = what.replace(os.sep, "/").rpartition("/")
    return (file, item) if archives.is_archive(file) else ("", "")


def _download(link: str) -> PackFiles:
    at = github.parse_url(link)
    if at is not None:
        return github.download_pack(at)
    link, _, item = link.partition("#")
    parts = urlsplit(link)
    path = PurePosixPath(unquote(parts.path))
    try:
        data = links.download(link, MAX_ARCHIVE_BYTES)
    except DownloadError as error:
        raise DownloadError(f"cannot download {link}: {error}", error.status) from None
    if path.suffix.lower() in archives.ITEMS:
        return PackFiles(path.parent.name or parts.hostname or "pack", {path.name: data}, path.name)
    source = archives.read_archive(path.name or link, data)
    return source.find_pack(unquote(item))
