"""A shared notebook in which each test adds its own cells.

Opening a page takes much longer than running a cell, so all tests share one server, page and
kernel. `play` runs a cell and returns its view. `press`, `click` and `fill` simulate user input and
wait for the kernel to respond. `python` evaluates an expression in the kernel.
"""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from tests.views.browser.lab import Lab

SETUP = "from kubelab import Cluster, views\nfrom tests.views.browser.cast import *"
# The duration of animations as a fraction of normal. The tour tests use normal speed.
TRAVEL = 0.2


def write(path: Path, *cells: str) -> None:
    """Write a notebook with the given code cells."""
    made = [
        {
            "cell_type": "code",
            "id": f"cell-{number}",
            "metadata": {},
            "source": source.strip(),
            "outputs": [],
            "execution_count": None,
        }
        for number, source in enumerate(cells)
    ]
    language = {
        "language_info": {"name": "python"},
        "kernelspec": {"name": "python3", "display_name": "Python 3", "language": "python"},
    }
    text = {"nbformat": 4, "nbformat_minor": 5, "metadata": language, "cells": made}
    path.write_text(json.dumps(text), "utf-8")


class Notebook:
    """An open notebook that tests can add cells to."""

    def __init__(self, lab: Lab, name: str = "scenes.ipynb") -> None:
        self.lab = lab
        write(lab.folder / name, SETUP)
        self.page = lab.open(name)
        self.begin()

    def begin(self) -> None:
        """Make `failures` ignore everything that has happened so far."""
        self.trouble = len(self.lab.failures(self.page))

    def clear(self) -> None:
        """Delete all cells except the first, because leftover cells slow down later tests."""
        self.page.evaluate(CLEAR)

    def theme(self, name: str) -> None:
        """Switch JupyterLab to the light or dark theme."""
        self.lab.change_theme(self.page, name)

    def cell(self, source: str) -> Any:
        """Add a cell, run it and return its locator."""
        number = self.page.evaluate(ADD, source)
        self.lab.idle(self.page)
        cell = self.page.locator(".jp-Notebook > .jp-Cell, .jp-Notebook .jp-Cell").nth(number)
        errors = cell.locator(".jp-RenderedText[data-mime-type='application/vnd.jupyter.stderr']")
        said = " ".join(errors.all_inner_texts()) if errors.count() else ""
        assert not self.failures(), (self.failures(), said)
        return cell

    def play(self, source: str) -> Any:
        """Add a cell that displays a view, run it and return the view's locator."""
        view = self.cell(source).locator(".kl").first
        view.evaluate("(root, share) => { root.dataset.slow = share; }", TRAVEL)
        self.lab.idle(self.page)
        return view

    def press(self, view: Any, button: str, times: int = 1) -> None:
        """Press a button in a view's toolbar or menu."""
        self.lab.press(self.page, view, button, times)

    def click(self, view: Any, **data: str) -> None:
        """Click the first shape that has these data attributes."""
        self.thing(view, **data).first.click()
        self.lab.idle(self.page)

    def thing(self, view: Any, **data: str) -> Any:
        """Locate the shapes that have these data attributes."""
        wanted = "".join(f'[data-{name}="{value}"]' for name, value in data.items())
        return view.locator(f".kl-drawing g{wanted}")

    def choose(self, view: Any, label: str, value: str) -> None:
        """Select an option from a dropdown, opening the view's menu first if necessary."""
        choices = view.get_by_label(label, exact=True)
        if not choices.is_visible():
            self.lab.menu(view)
        choices.select_option(value)
        self.lab.idle(self.page)

    def fill(self, view: Any, label: str, value: str) -> None:
        """Enter a value in a field, then move the focus away."""
        field = view.get_by_label(label)
        field.fill(value)
        field.press("Enter")
        field.blur()
        self.lab.idle(self.page)

    def python(self, code: str) -> str:
        """Evaluate an expression in the kernel and return its printed value."""
        return str(self.page.evaluate(ASK, f"print({code})")).strip()

    def said(self, view: Any) -> str:
        """Return the view's narration."""
        return str(view.locator(".kl-sentence").inner_text())

    def drawn(self, view: Any) -> str:
        """Return all text in the view's drawing."""
        return "\n".join(view.locator(".kl-drawing text").all_text_contents())

    def failures(self) -> list[str]:
        """List the failures since `begin` was called."""
        return self.lab.failures(self.page)[self.trouble :]


ADD = """async source => {
  const notebook = jupyterapp.shell.currentWidget.content;
  notebook.activeCellIndex = notebook.widgets.length - 1;
  await jupyterapp.commands.execute('notebook:insert-cell-below');
  notebook.activeCell.model.sharedModel.setSource(source);
  const number = notebook.activeCellIndex;
  await jupyterapp.commands.execute('notebook:run-cell');
  return number;
}"""

CLEAR = """() => {
  const cells = jupyterapp.shell.currentWidget.content.model.sharedModel;
  cells.deleteCellRange(1, cells.cells.length);
}"""

ASK = """async code => {
  const kernel = jupyterapp.shell.currentWidget.context.sessionContext.session.kernel;
  const future = kernel.requestExecute({code, store_history: false});
  let text = '';
  future.onIOPub = m => {
    if (m.header.msg_type === 'stream') text += m.content.text;
    if (m.header.msg_type === 'error') text += m.content.ename + ': ' + m.content.evalue;
  };
  await future.done;
  return text;
}"""
