"""Read the cells of a lesson's notebook, as its author wrote them."""

from __future__ import annotations

import json
from pathlib import Path
from typing import NamedTuple

from kubelab.api.formats import manifests


class CellSource(NamedTuple):
    """A cell without its outputs. `section_tags` are those of the heading that it comes under."""

    is_code: bool
    source: str
    tags: frozenset[str]
    section_tags: frozenset[str]


def read_sources(notebook: Path) -> list[CellSource]:
    """Return a notebook's cells. Raise ValueError if it is not a notebook."""
    cells: list[CellSource] = []
    section_tags: frozenset[str] = frozenset()
    try:
        for cell in json.loads(manifests.decode_text(notebook.read_bytes()))["cells"]:
            source = "".join(cell["source"]).replace("\r\n", "\n").strip()
            tags = frozenset(cell.get("metadata", {}).get("tags", ()))
            if cell["cell_type"] == "markdown" and source.startswith(("# ", "## ")):
                section_tags = tags
            if cell["cell_type"] != "raw":
                cells.append(CellSource(cell["cell_type"] == "code", source, tags, section_tags))
    except (ValueError, LookupError, TypeError, AttributeError, RecursionError):
        raise ValueError(f"{notebook} is not a Jupyter notebook") from None
    return cells
