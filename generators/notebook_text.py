"""Convert a notebook to MyST Markdown for editing, and back.

    python -m generators.notebook_text notebooks/5-scheduler.ipynb /tmp/scheduler.md
    python -m generators.notebook_text /tmp/scheduler.md notebooks/5-scheduler.ipynb

Only the notebook is committed. It has no outputs after the conversion, so store them with
`python -m tests.support.make_outputs scheduler`.
"""

from __future__ import annotations

import argparse
import json
from pathlib import Path

import jupytext

FORMAT = "md:myst"
METADATA = {
    "kernelspec": {"display_name": "Python 3", "language": "python", "name": "python3"},
    "language_info": {"name": "python"},
}


def convert_to_text(notebook: Path) -> str:
    """Return a notebook's cells and their metadata as MyST Markdown."""
    return str(jupytext.writes(jupytext.read(notebook), fmt=FORMAT))


def convert_to_notebook(text: str) -> str:
    """Return the JSON of the notebook that a MyST Markdown text describes."""
    notebook = jupytext.reads(text, fmt=FORMAT)
    notebook.metadata.clear()
    notebook.metadata.update(METADATA)
    for index, cell in enumerate(notebook.cells):
        cell["id"] = f"cell-{index:02d}"
        if not isinstance(exercise := cell.metadata.get("exercise", ""), str):
            raise ValueError(f"the exercise ID {exercise} must be in quotes, as in '07.1'")
    return json.dumps(notebook, indent=1, sort_keys=True, ensure_ascii=False) + "\n"


def main() -> None:
    """Convert in the direction that the file names imply."""
    parser = argparse.ArgumentParser(prog="python -m generators.notebook_text")
    parser.add_argument("source", type=Path)
    parser.add_argument("target", type=Path)
    options = parser.parse_args()
    source, target = options.source, options.target
    if {source.suffix, target.suffix} != {".ipynb", ".md"}:
        parser.error("one file must be a notebook (.ipynb), and the other a text (.md)")
    try:
        if source.suffix == ".ipynb":
            target.write_text(convert_to_text(source), "utf-8")
        else:
            target.write_text(convert_to_notebook(source.read_text("utf-8")), "utf-8")
    except (OSError, ValueError) as error:
        parser.exit(1, f"error: {error}\n")


if __name__ == "__main__":
    main()
