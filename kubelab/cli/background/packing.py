"""Writes a cluster's file again and again, without packing its unchanged files each time.

A gzip file may consist of several members, which read as one. Each long text gets a member of its
own, which is kept until the next save. The uncompressed document is that of `Cluster.save`.
"""

from __future__ import annotations

import json
import re
import secrets
from collections.abc import Callable
from itertools import chain, zip_longest
from pathlib import Path

from kubelab.cluster.saving import file
from kubelab.cluster.saving.codec import Encoder
from kubelab.cluster.saving.schema import SavedCluster


class Packer:
    """Packs the successive states of one cluster. `edit` is applied to each part of a document."""

    def __init__(self, edit: Callable[[bytes], bytes]) -> None:
        self._edit = edit
        self._members: dict[str, file.Member] = {}

    def pack(self, path: Path, contents: SavedCluster) -> bytes:
        """Return the contents of the file. Raises ValueError if it would be too large to open."""
        # No text of the cluster can contain this, so it marks the places of the long ones.
        marker, texts = secrets.token_hex(16), list[str]()

        def set_aside(text: str) -> str:
            texts.append(text)
            return f"{marker}{len(texts) - 1}"

        document = file.dump(contents, Encoder(set_aside))
        pieces = re.split(rf'"{marker}(\d+)"'.encode(), document)
        known = self._members
        self._members = {
            text: known.get(text) or self._pack(json.dumps(text).encode())
            for text in dict.fromkeys(texts)
        }
        long = (self._members[texts[int(index)]] for index in pieces[1::2])
        members = chain.from_iterable(zip_longest(map(self._pack, pieces[::2]), long))
        return file.join_members(path, [one for one in members if one is not None])

    def _pack(self, part: bytes) -> file.Member:
        return file.pack_member(self._edit(part))
