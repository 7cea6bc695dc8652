"""Tests for the views' JavaScript module."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import pytest

from kubelab.views.core.widgets import page

HERE = Path(__file__).parent


@pytest.mark.native
def test_pure_functions_under_node(node: str, tmp_path: Path) -> None:
    """Run the tests for `applied`, `difference` and `command` under Node.js."""
    module = tmp_path / "view.mjs"
    module.write_text(page.load_module(), "utf-8")
    done = subprocess.run(
        [node, "--test", str(HERE / "view.test.mjs")],
        env=os.environ | {"VIEW_JS": module.as_uri()},
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr


def test_the_module_stands_alone() -> None:
    """The module is loaded from a blob, so it must not import anything or refer to any host."""
    text = page.load_module()
    assert "import " not in "\n".join(
        line for line in text.splitlines() if not line.startswith("//")
    )
    assert "http" not in text.replace("http://www.w3.org/2000/svg", "")
