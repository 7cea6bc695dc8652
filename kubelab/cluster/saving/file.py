"""Reads and writes cluster files, which are JSON documents compressed with gzip.

Format 1 was a pickle that only the background process wrote. See `cli/background/migration.py`.
Format 4 has the fields of format 3, but keeps NFS files elsewhere. See `nfs_volumes.py`.
Format 5 added a described image's own calls and commands, and a client's change of a password.
"""

from __future__ import annotations

import gzip
import io
import json
import os
import zlib
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import NamedTuple, TypeVar

from kubelab.cluster.saving.codec import Decoder, Encoder
from kubelab.cluster.saving.schema import SavedCluster, SavedDocker
from kubelab.sim.host import storage

FORMAT = 5
KINDS = {SavedCluster: "kubelab cluster", SavedDocker: "kubelab images"}
# How a cluster's document starts, unless a newer version of kubelab wrote it.
SIGNATURES = tuple(
    f'{{"kind":"{KINDS[SavedCluster]}","format":{version},'.encode()
    for version in range(2, FORMAT + 1)
)
# The limits of the uncompressed document. Parsing needs memory for each object and array.
MAX_BYTES = 200_000_000
MAX_BRACKETS = 10_000_000
GZIP_MAGIC = b"\x1f\x8b"
ZIP_MAGIC = b"PK\x03\x04"

Contents = TypeVar("Contents", SavedCluster, SavedDocker)


class Member(NamedTuple):
    """A compressed part of a document, with its length and its number of objects and arrays."""

    data: bytes
    size: int
    brackets: int


def dump(contents: SavedCluster | SavedDocker, encoder: Encoder | None = None) -> bytes:
    """Return the uncompressed document."""
    encoder = encoder or Encoder()
    document = {
        "kind": KINDS[type(contents)],
        "format": FORMAT,
        "contents": encoder.encode(contents),
        "images": encoder.images,
    }
    return json.dumps(document, separators=(",", ":")).encode()


def write(path: storage.StrPath, document: bytes, mode: int | None = None) -> None:
    """Write a document. Raises OSError, or ValueError if it would be too large to open."""
    storage.write_file(path, compress(path, document), mode)


def compress(path: storage.StrPath, document: bytes) -> bytes:
    """Return the contents of a document's file. Raises ValueError if it is too large."""
    return join_members(path, [pack_member(document)])


def pack_member(part: bytes) -> Member:
    return Member(gzip.compress(part, compresslevel=3, mtime=0), len(part), _count_brackets(part))


def join_members(path: storage.StrPath, members: Sequence[Member]) -> bytes:
    """Return the contents of a file from its parts. Raises ValueError if it is too large."""
    _check_size(path, sum(one.size for one in members), sum(one.brackets for one in members))
    return b"".join(one.data for one in members)


def read(path: storage.StrPath) -> bytes:
    """Return the uncompressed document in a file. Raises OSError or ValueError."""
    if os.path.exists(path) and not os.path.isfile(path):
        raise ValueError(f"{path} is not a file; expected one that `Cluster.save` wrote")
    with open(path, "rb") as file:
        # A browser may have decompressed the file while downloading it.
        is_compressed = file.peek(2).startswith(GZIP_MAGIC)
        source = gzip.GzipFile(fileobj=file) if is_compressed else file
        document = io.BytesIO()
        try:
            while document.tell() <= MAX_BYTES and (chunk := source.read(1 << 20)):
                document.write(chunk)
        except (EOFError, zlib.error, gzip.BadGzipFile):
            raise ValueError(f"{path} is damaged or incomplete; copy or save it again") from None
    _check_size(path, document.tell(), _count_brackets(document.getvalue()))
    return document.getvalue()


def _count_brackets(document: bytes) -> int:
    return document.count(b"{") + document.count(b"[")


def _check_size(path: storage.StrPath, size: int, brackets: int) -> None:
    if size > MAX_BYTES or brackets > MAX_BRACKETS:
        raise ValueError(
            f"{path} is too large: a cluster file is limited to {MAX_BYTES // 10**6} MB and "
            f"{MAX_BRACKETS:,} JSON objects and arrays before compression; save the cluster with "
            "fewer objects, files or images"
        )


def parse(
    path: storage.StrPath, document: bytes, kind: type[Contents], *, allow_code: bool
) -> tuple[Contents, bool]:
    """Return a document's contents, and whether it has code that may not run. Raises ValueError."""
    try:
        data = json.loads(document)
    except (ValueError, RecursionError):
        data = None
    if document.startswith(ZIP_MAGIC):
        raise ValueError(
            f"{path} is a ZIP archive, not a cluster file; if an earlier kubelab kept a background "
            "cluster in it, run `kubelab status` to convert it, and open the new .kubelab file"
        )
    if not isinstance(data, dict) or data.get("kind") != KINDS[kind]:
        raise ValueError(
            f"{path} is damaged, or is not a file that `Cluster.save` wrote; to open a dump of a "
            "real cluster, use `Cluster.from_dump`"
        )
    storage.check_version(path, data.get("format"), FORMAT)
    with report_damage(path):
        decoder = Decoder(data["images"], allow_code=allow_code)
        contents = decoder.decode(kind, data["contents"])
    return contents, any(image.needs_consent for image in decoder.images)


@contextmanager
def report_damage(path: storage.StrPath) -> Iterator[None]:
    """Turn any error into a ValueError. Inconsistent data can make any component fail."""
    try:
        yield
    except OSError:
        raise
    except Exception as error:
        reason = str(error) if type(error) is ValueError else f"{type(error).__name__}: {error}"
        raise ValueError(f"{path} is damaged ({reason[:300]}); copy or save it again") from error
