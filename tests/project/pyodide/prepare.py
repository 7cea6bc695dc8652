"""Build the command line that runs a module of this project in Pyodide."""

from __future__ import annotations

from website.downloads import ROOT, SCRATCH, Unavailable, fetch, package, pyodide, site

__all__ = ["Unavailable", "command", "fetch", "package", "site"]


def command(node: str, npm: str, module: str, *args: str) -> list[str]:
    script = str(ROOT / "tests/project/pyodide/run.mjs")
    compiled = SCRATCH / "compiled"
    compiled.mkdir(parents=True, exist_ok=True)
    places = [str(pyodide(npm)), str(site()), str(compiled), str(ROOT)]
    return [node, script, *places, module, *args]
