"""Download packs from GitHub, given any URL copied from its website.

    https://github.com/OWNER/REPOSITORY                      a repository
    …/tree/main/week3       …/blob/main/week3/refused.yaml   a folder or an item
    …/releases/tag/v1       …/archive/refs/tags/v1.zip       a release

Normally the branch's archive is downloaded. Browsers are not allowed to read GitHub's archives, so
there the files are listed and fetched one by one.
"""

from __future__ import annotations

import json
import re
import sys
from collections.abc import Iterator
from typing import NamedTuple
from urllib.parse import quote, unquote, urlsplit

from kubelab.api.links import DownloadError, download
from kubelab.learn.packs.loading.archives import (
    MAX_ARCHIVE_BYTES,
    Files,
    PackFiles,
    is_archive,
    read_archive,
)

SITE, RAW = "https://github.com", "https://raw.githubusercontent.com"
LISTS = "https://api.github.com/repos"
HOSTS = {"github.com": "page", "www.github.com": "page", "raw.githubusercontent.com": "file"}
# Whether archives can be downloaded.
ARCHIVES = sys.platform != "emscripten"
# Each listed file takes a separate request.
MAX_LISTED_FILES = 200
_PAGE = re.compile(
    r"/([^/]+)/([^/]+?)(?:\.git)?"
    r"(?:/(?:tree|blob|raw|blame|edit|commits?|releases/tag)/(.+?))?/?"
)
_ARCHIVE = re.compile(r"/([^/]+)/([^/]+)/archive/(.+)\.(?:zip|tar\.gz)")
_FILE = re.compile(r"/([^/]+)/([^/]+)/(.+)")


class GitHubLocation(NamedTuple):
    """A parsed GitHub URL. `rest` is a branch, tag or commit, optionally followed by a path."""

    owner: str
    repository: str
    rest: str

    def iter_candidate_splits(self) -> Iterator[tuple[str, str]]:
        """Yield the possible splits into branch and path, because a branch can contain `/`."""
        parts = (self.rest or "HEAD").split("/")
        least = 3 if parts[0] == "refs" else 1
        for end in range(least, min(len(parts), least + 2) + 1):
            yield "/".join(parts[:end]), "/".join(parts[end:])


def parse_url(link: str) -> GitHubLocation | None:
    """Parse a GitHub URL. Return None for other sites and for release assets."""
    parts = urlsplit(link)
    path, kind = unquote(parts.path), HOSTS.get(parts.netloc)
    match = _FILE.fullmatch(path) if kind == "file" else None
    if kind == "page":
        match = _ARCHIVE.fullmatch(path) or _PAGE.fullmatch(path)
    return GitHubLocation(match[1], match[2], match[3] or "") if match is not None else None


def download_pack(at: GitHubLocation) -> PackFiles:
    """Download the pack at a GitHub location. Raises DownloadError on failure."""
    name = f"{at.owner}/{at.repository}"
    for branch, path in at.iter_candidate_splits():
        try:
            files = (
                _download_archive(name, branch) if ARCHIVES else _download_files(name, branch, path)
            )
        except DownloadError as error:
            if error.status in (403, 429):
                message = "GitHub's hourly rate limit for your IP address was reached"
                raise DownloadError(
                    f"{message}; download {name} as a zip file and open that instead"
                ) from None
            if error.status != 404:
                raise
        else:
            return PackFiles(at.repository, files).find_pack(path)
    what = f"{at.rest} in {name}" if at.rest else name
    raise DownloadError(
        f"cannot find {what} on GitHub; check the spelling and that the repository is public"
    )


def _download_archive(name: str, branch: str) -> Files:
    """Download all files of a branch as an archive."""
    data = download(f"{SITE}/{name}/archive/{quote(branch)}.zip", MAX_ARCHIVE_BYTES)
    return read_archive(name, data).files


def _download_files(name: str, branch: str, path: str) -> Files:
    """Download the files in a path's folder one by one, or the archive at that path."""
    raw = f"{RAW}/{name}/{quote(branch)}"
    if is_archive(path):
        return {path: download(f"{raw}/{quote(path)}", MAX_ARCHIVE_BYTES)}
    link = f"{LISTS}/{name}/git/trees/{quote(branch, safe='')}?recursive=1"
    rows = json.loads(download(link, MAX_ARCHIVE_BYTES)).get("tree", ())
    sizes = {row["path"]: row.get("size", 0) for row in rows if row.get("type") == "blob"}
    folder = path if any(one.startswith(f"{path}/") for one in sizes) else path.rpartition("/")[0]
    chosen = [one for one in sizes if not folder or one.startswith(f"{folder}/")]
    if len(chosen) > MAX_LISTED_FILES or sum(sizes[one] for one in chosen) > MAX_ARCHIVE_BYTES:
        raise DownloadError(
            f"{name} is too large to load in a browser (the limit is {MAX_LISTED_FILES} files); "
            "link to the pack's folder instead"
        )
    return {one: download(f"{raw}/{quote(one)}", MAX_ARCHIVE_BYTES) for one in chosen}
