"""Run notebooks and store their outputs: `python -m tests.support.make_outputs [--show] [NAME …]`.

A name is a lesson's ID or a path below `notebooks/`. Outputs are stored in static form, without
timestamps or random IDs, so running this again changes nothing unless a result has changed. Cells
that would reveal an answer are stored as if they had never run. nbval still executes them.
The same run draws the pictures in the conclusions of a core lesson.
"""

from __future__ import annotations

import argparse
import os
import re
import sys
from pathlib import Path
from typing import Any

from kubelab.learn.decks.records import MIME_TYPE
from kubelab.learn.packs.course import LECTURE, MAIN_LESSONS, NOTEBOOK_FILES
from kubelab.views.core.exports import still
from tests.project.notebook_run.pictures import collect_pictures, link_pictures
from tests.support.tidy import ROOT

FOLDER = ROOT / "notebooks"
CORE_NOTEBOOKS = [FOLDER / NOTEBOOK_FILES[lesson] for lesson in (*MAIN_LESSONS, LECTURE)]
RECORD_SLIDES = f"""
__import__("sys").path.insert(0, {str(ROOT)!r})
__import__("importlib").import_module("tests.project.notebook_run.extension").record_slides()
"""
# Cell tags that override the rule in `find_revealing_cells`.
REVEALS_ANSWER, KEEP_OUTPUT = "reveals-answer", "keep-output"
PREDICT = re.compile(r"""\bpredict\(\s*["']([^"']+)["']""")
CHECK = re.compile(r"""\bcheck\(\s*f?["']([^"']+)["']""")
QUESTIONS_ONLY = re.compile(r"(?:\s*(?:display\()?(?:predict|recall)\(.*\))+\s*")
# The verdict of a prediction that could not be compared with any of its options.
UNANSWERED = re.compile(
    r"^\d+\.[a-z] [○?](?!  Make a prediction).*|No option fully describes.*", re.M
)
# Widget outputs are not stored, because a widget's model does not outlive its kernel.
WIDGET = "application/vnd.jupyter.widget-view+json"


def list_notebooks() -> list[Path]:
    """Return all shipped notebooks, including those in subfolders."""
    paths = FOLDER.rglob("*.ipynb")
    return sorted(path for path in paths if ".ipynb_checkpoints" not in path.parts)


def find_notebook(name: str) -> Path:
    """Return the notebook with a lesson's ID, or with a path in or below `notebooks/`."""
    for path in (FOLDER / NOTEBOOK_FILES.get(name, name), Path(name)):
        if path.is_file():
            return path.resolve()
    raise SystemExit(f"error: there is no notebook {name!r} in {FOLDER}")


def find_revealing_cells(cells: list[dict[str, Any]]) -> list[int]:
    """Return the indexes of the code cells whose outputs must not be stored.

    These are the cells that call `check`, the cells between a `predict` and its `check` unless they
    are tagged `keep-output`, and the cells tagged `reveals-answer`.
    """
    sources = {n: "".join(c["source"]) for n, c in enumerate(cells) if c["cell_type"] == "code"}
    checked = {name for source in sources.values() for name in CHECK.findall(source)}
    pending: set[str] = set()
    revealing = []
    for index, source in sources.items():
        tags = cells[index]["metadata"].get("tags", ())
        is_safe = KEEP_OUTPUT in tags or QUESTIONS_ONLY.fullmatch(source)
        if REVEALS_ANSWER in tags or CHECK.search(source) or (pending and not is_safe):
            revealing.append(index)
        pending |= set(PREDICT.findall(source)) & checked
        pending -= set(CHECK.findall(source))
    return revealing


def get_output_text(cell: dict[str, Any]) -> str:
    """Return what a cell has printed and displayed, as plain text."""
    outputs = cell.get("outputs", ())
    texts = (one.get("text") or one.get("data", {}).get("text/plain", "") for one in outputs)
    return "\n".join("".join(text) for text in texts)


def run(path: Path, show: bool = False) -> list[str]:
    """Run a notebook, store its outputs, and return the verdicts that found no answer."""
    import nbclient
    import nbformat

    notebook = nbformat.read(path, as_version=4)
    client = nbclient.NotebookClient(
        notebook,
        timeout=120,
        record_timing=False,
        store_widget_state=False,
        coalesce_streams=True,
        resources={"metadata": {"path": str(path.parent)}},
    )
    if path in CORE_NOTEBOOKS:
        notebook.cells.insert(0, nbformat.v4.new_code_cell(RECORD_SLIDES))
    client.execute()
    if path in CORE_NOTEBOOKS:
        del notebook.cells[0]
        link_pictures(notebook)
        for name, svg in collect_pictures(notebook).items():
            (path.parent / name).parent.mkdir(parents=True, exist_ok=True)
            (path.parent / name).write_bytes(svg)
    texts = [get_output_text(cell) for cell in notebook.cells]
    hidden = find_revealing_cells(notebook.cells)
    for index, text in enumerate(texts):
        if show and text:
            first_line = notebook.cells[index].source.partition("\n")[0]
            print(f"--- {first_line}{' (not stored)' if index in hidden else ''}\n{text}")
    clean(notebook)
    nbformat.write(notebook, path)
    return UNANSWERED.findall("\n".join(texts))


def clean(notebook: Any) -> None:
    """Remove whatever differs from run to run, and the outputs that reveal an answer."""
    notebook.metadata.pop("widgets", None)
    language = {"name": "python"}
    notebook.metadata["language_info"] = language
    kernel = {"display_name": "Python 3", "language": "python", "name": "python3"}
    notebook.metadata["kernelspec"] = kernel
    count = 0
    hidden = find_revealing_cells(notebook.cells)
    for number, cell in enumerate(notebook.cells):
        cell["id"] = f"cell-{number:02d}"
        cell.metadata.pop("execution", None)
        if cell.cell_type != "code":
            continue
        count += 1
        if number in hidden:
            # nbval runs a cell that has no count, but does not compare its outputs.
            cell["execution_count"], cell["outputs"] = None, []
            continue
        cell["execution_count"] = count
        for output in cell.outputs:
            if "execution_count" in output:
                output["execution_count"] = count
            output.get("data", {}).pop(WIDGET, None)
            output.get("metadata", {}).pop(MIME_TYPE, None)


def main(arguments: list[str]) -> int:
    """Run the named notebooks, or run all of them and draw the manual's animation."""
    parser = argparse.ArgumentParser(prog="python -m tests.support.make_outputs")
    parser.add_argument("names", nargs="*", help="lesson IDs or paths below notebooks/")
    parser.add_argument("--show", action="store_true", help="print every output, stored or not")
    options = parser.parse_args(arguments)
    os.environ["KUBELAB_STILL"] = still.FOR_NOTEBOOK
    if not options.names:
        from generators import readme_animation

        readme_animation.main()
        readme_animation.draw_gallery()
    status = 0
    for path in [find_notebook(name) for name in options.names] or list_notebooks():
        for verdict in run(path, options.show):
            print(f"{path.name}: a question has no answer: {verdict}", file=sys.stderr)
            status = 1
        print(f"{path.name}: outputs stored")
    return status


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
