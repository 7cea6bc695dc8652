"""While a wheel is built, the usual clusters are booted and saved (`generators/worlds.py`)."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface


class Worlds(BuildHookInterface):
    """Adds `kubelab/worlds`: to the wheel, or to the checkout that is installed in its place."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        """Before the files are gathered."""
        self.scratch = TemporaryDirectory()
        editable = version == "editable"
        into = Path(self.root, "kubelab") if editable else Path(self.scratch.name)
        command = [sys.executable, "-m", "generators.worlds", str(into)]
        subprocess.run(command, cwd=self.root, check=True)
        if not editable:
            build_data["force_include"][str(into / "worlds")] = "kubelab/worlds"

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:
        """After the wheel is written."""
        self.scratch.cleanup()
