"""Load stories and recordings, and compare a story's results on kubelab with the real ones."""

from __future__ import annotations

import contextlib
import gzip
import json
from pathlib import Path
from typing import Any

import yaml

from tests.stories.realplane.compare import compare
from tests.stories.realplane.lab import Lab
from tests.stories.realplane.story import Story

HERE = Path(__file__).parent


def stories() -> dict[str, Any]:
    """Return all stories as plain JSON values, keyed by name."""
    files = sorted((HERE / "stories").glob("*.yaml"))
    loader = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
    told = {file.stem: yaml.load(file.read_text("utf-8"), loader) for file in files}
    return json.loads(json.dumps(told))


def _recording(name: str) -> Path:
    return HERE / "recorded" / f"{name}.json.gz"


def keep(name: str, story: dict[str, Any], seen: Any) -> None:
    """Save the real side's results together with the steps that produced them."""
    text = json.dumps({"steps": story["steps"], "seen": seen}, separators=(",", ":"))
    _recording(name).write_bytes(gzip.compress(text.encode(), mtime=0))


def kept(name: str, story: dict[str, Any]) -> Any:
    """Load the real side's recorded results. Raise LookupError if they are unavailable."""
    if not _recording(name).exists():
        raise LookupError(
            f"{name} was never recorded: python -m tests.stories.realplane --record {name}"
        )
    recorded = json.loads(gzip.decompress(_recording(name).read_bytes()))
    if recorded["steps"] != story["steps"]:
        raise LookupError(
            f"{name} has changed since: python -m tests.stories.realplane --record {name}"
        )
    return recorded["seen"]


def play(name: str, story: dict[str, Any], real: Any = None) -> tuple[list[str], int]:
    """Return the differences from the real side, and the number of accepted differences.

    If `real` is omitted, use the recorded results, and raise LookupError if there are none.
    """
    real = kept(name, story) if real is None else real
    with contextlib.closing(Lab()) as lab:
        seen = Story(name, story["steps"], lab).tell()
    return compare(story, real, seen, yaml.safe_load((HERE / "accepted.yaml").read_text("utf-8")))
