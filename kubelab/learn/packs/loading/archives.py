"""Unpack practice packs from zip and tar archives.

Invariants: an oversized archive is rejected before it is unpacked, and nothing is written outside
the target folder.
"""

from __future__ import annotations

import gzip
import hashlib
import io
import os
import re
import shutil
import stat
import struct
import sys
import tarfile
import tempfile
import zipfile
import zlib
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from kubelab.api.links import DownloadError
from kubelab.learn.packs.loading import paths
from kubelab.learn.packs.loading.scripts import suggest

MAX_ARCHIVE_BYTES = 20_000_000
UNPACKED_BYTES = paths.MAX_BYTES
MAX_FILES = paths.MAX_FILES
ITEMS = (".yaml", ".yml")
_UTF8_FLAG = 0x800
_ENDING = re.compile(r"\.(?:zip|tgz|tar\.gz)$", re.I)
# Metadata files that operating systems and Git add.
CLUTTER = re.compile(r"(?:^|/)(?:__MACOSX|\.git|\.DS_Store|Icon\r|\._[^/]*)(?:/|$)")

# File contents by path within the pack.
Files = dict[str, bytes]


class PackFiles(NamedTuple):
    """A pack in memory. `item` is the item file that was requested, if any."""

    name: str
    files: Files
    item: str = ""

    @property
    def folder(self) -> str:
        """A folder name for the pack that is valid on every operating system."""
        return (
            re.sub(r'[\\/:*?"<>|\0-\x1f\ud800-\udfff]+', "-", self.name[:60]).strip(". ") or "pack"
        )

    def find_pack(self, path: str) -> PackFiles:
        """Return the pack in a subfolder, or the one containing an item. Raises DownloadError."""
        path = path.strip("/")
        if not path:
            return self
        if inner := self._get_files_under(path):
            return PackFiles(path.rpartition("/")[2], inner)
        names = path, *(path + end for end in ITEMS)
        match = next((one for one in names if one in self.files), "")
        folder, _, file = match.rpartition("/")
        if is_archive(file):
            return read_archive(file, self.files[match])
        if not match:
            known = sorted({one.partition("/")[0].removesuffix(".yaml") for one in self.files})
            raise DownloadError(f"{self.name} does not contain {path}{suggest(path, known[:12])}")
        item = file if file.endswith(ITEMS) else ""
        name = folder.rpartition("/")[2] or self.name
        return PackFiles(name, self._get_files_under(folder) if folder else self.files, item)

    def _get_files_under(self, folder: str) -> Files:
        start = f"{folder}/"
        return {
            name[len(start) :]: data for name, data in self.files.items() if name.startswith(start)
        }


def is_archive(name: str) -> bool:
    """Check whether a file name has an archive extension."""
    return _ENDING.search(name) is not None


def read_archive(name: str, data: bytes) -> PackFiles:
    """Read the pack in an archive. Raises DownloadError if it is invalid or too large."""
    if len(data) > MAX_ARCHIVE_BYTES:
        raise DownloadError(f"{name} is larger than the limit of {MAX_ARCHIVE_BYTES // 10**6} MB")
    return pack_from_files(_ENDING.sub("", name) or "pack", read_files(name, data))


def read_files(
    name: str, data: bytes, kind: str = "pack", limits: tuple[int, int] | None = None
) -> Files:
    """Return an archive's files, whose names are not checked. Raises DownloadError.

    `limits` are the most bytes and files after unpacking. The default is those of a pack.
    """
    max_bytes, max_files = limits or (UNPACKED_BYTES, MAX_FILES)
    read = _read_tar if data[:2] == b"\x1f\x8b" else _read_zip
    try:
        files = read(data, max_bytes, max_files)
    except (
        zipfile.BadZipFile,
        tarfile.TarError,
        RuntimeError,
        NotImplementedError,
        EOFError,
        OSError,
        OverflowError,
        ValueError,
        struct.error,
        zlib.error,
    ) as error:
        detail = "; it is a web page" if data.lstrip()[:1] == b"<" else f": {error}"
        raise DownloadError(f"{name} is not a readable zip or tar.gz archive{detail}") from None
    if files is None:
        raise DownloadError(
            f"{name}: an unpacked {kind} is limited to {max_bytes // 10**6} MB and "
            f"{max_files:,} files"
        )
    return files


def pack_from_files(name: str, files: Files) -> PackFiles:
    """Build a pack from files. If they share one top-level folder, it names the pack."""
    files = {
        path: data
        for path, data in files.items()
        if paths.is_plain_name(path) and not CLUTTER.search(path)
    }
    tops = {one.partition("/")[0] for one in files}
    if len(tops) == 1 and all("/" in one for one in files):
        (name,) = tops
        files = {one.partition("/")[2]: content for one, content in files.items()}
    return PackFiles(name, files)


def _read_zip(data: bytes, max_bytes: int, max_files: int) -> Files | None:
    """Return the files in a zip archive, or None if they exceed the limits."""
    with zipfile.ZipFile(io.BytesIO(data)) as archive:
        rows = [row for row in archive.infolist() if not _decode_name(row).endswith("/")]
        if sum(row.file_size for row in rows) > max_bytes or len(rows) > max_files:
            return None
        files = {}
        for row in rows:
            # zipfile cannot limit the output of the other methods, and the declared size may lie.
            if row.compress_type not in (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED):
                raise NotImplementedError("only the standard Deflate compression is supported")
            with archive.open(row) as file:
                files[_decode_name(row)] = file.read(row.file_size + 1)
        return files


def list_executables(data: bytes) -> set[str]:
    """Return the names of the executable files in a zip archive that `read_files` has accepted."""
    with suppress(zipfile.BadZipFile), zipfile.ZipFile(io.BytesIO(data)) as archive:
        rows = archive.infolist()
        return {_decode_name(row) for row in rows if (row.external_attr >> 16) & stat.S_IXUSR}
    return set()


def _decode_name(row: zipfile.ZipInfo) -> str:
    """Return an entry's name. Many tools write UTF-8 without setting the flag that says so."""
    # Some Windows tools separate folders with backslashes.
    name = row.filename.replace("\\", "/")
    if not row.flag_bits & _UTF8_FLAG:
        with suppress(UnicodeError):
            return name.encode("cp437").decode()
    return name


def _read_tar(data: bytes, max_bytes: int, max_files: int) -> Files | None:
    """Return the files in a tar.gz archive, or None if they exceed the limits."""
    with gzip.GzipFile(fileobj=io.BytesIO(data)) as file:
        plain = file.read(max_bytes + 1)
    if len(plain) > max_bytes:
        return None
    files: Files = {}
    with tarfile.open(fileobj=io.BytesIO(plain), mode="r:") as archive:
        size = 0
        for count, member in enumerate(archive, 1):
            # A sparse file can be far larger than the archive that contains it.
            size += abs(member.size)
            if size > max_bytes or count > 2 * max_files:
                return None
            inner = archive.extractfile(member) if member.isfile() else None
            if inner is not None:
                files[member.name.removeprefix("./")] = inner.read()
            if len(files) > max_files:
                return None
    return files


def write_files(files: Files, folder: Path) -> None:
    """Write files into a folder, skipping any whose name leads outside it. Raises OSError."""
    folder.mkdir(parents=True, exist_ok=True)
    for name, data in files.items():
        try:
            target = paths.resolve_inside(folder, name)
        except paths.UnsafePathError:
            continue
        target.parent.mkdir(parents=True, exist_ok=True)
        target.write_bytes(data)


def get_cache_folder() -> Path:
    """Return kubelab's folder in the operating system's per-user cache."""
    home = Path.home()
    if sys.platform == "win32":
        local = os.environ.get("LOCALAPPDATA")
        return (Path(local) if local else home / "AppData" / "Local") / "kubelab" / "Cache"
    if sys.platform == "darwin":
        return home / "Library" / "Caches" / "kubelab"
    configured = os.environ.get("XDG_CACHE_HOME", "")
    return (Path(configured) if os.path.isabs(configured) else home / ".cache") / "kubelab"


def cache_pack(held: PackFiles) -> Path:
    """Write a pack to the user's cache if needed, and return its folder. Raises DownloadError."""
    known = hashlib.sha256()
    for name, data in sorted(held.files.items()):
        known.update(f"{name}\n{len(data)}\n".encode("utf-8", "surrogatepass") + data)
    home = get_cache_folder() / "packs" / known.hexdigest()[:16]
    target = home / held.folder
    if not os.path.isdir(target):
        try:
            # Other users must not be able to replace a cached pack, whatever the umask is.
            for folder in (home.parent.parent, home.parent, home):
                folder.mkdir(mode=0o700, parents=True, exist_ok=True)
            draft = Path(tempfile.mkdtemp(dir=home))
            try:
                write_files(held.files, draft / target.name)
                (draft / target.name).replace(target)
            finally:
                shutil.rmtree(draft, ignore_errors=True)
        except OSError as error:
            message = f"{held.name} cannot be unpacked: {error.strerror or error}"
            raise DownloadError(message) from None
    return target
