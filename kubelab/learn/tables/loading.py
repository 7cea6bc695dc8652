"""Read a table of text on first use."""

from __future__ import annotations

from functools import cache
from pathlib import Path
from typing import Any

import yaml


@cache
def load_table(name: str) -> dict[str, dict[str, Any]]:
    """Return the entries of a table by ID. Every scalar is a string, even `no` or `07`."""
    text = Path(__file__).with_name(f"{name}.yaml").read_text("utf-8")
    table: dict[str, dict[str, Any]] = yaml.load(
        text, getattr(yaml, "CBaseLoader", yaml.BaseLoader)
    )
    return table
