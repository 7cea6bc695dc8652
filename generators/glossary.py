"""Write the glossary as a module of the views: `python -m generators.glossary`.

The views explain terms in the page, so that this also works without a kernel or the notebooks.
"""

from __future__ import annotations

import json
import re
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
SOURCE = ROOT / "notebooks/glossary.md"
TARGET = ROOT / "kubelab/views/core/web/glossary.js"
ROW = re.compile(r"^\| (.+?) \| (.+) \| \[[^\]]+\]\(([^)#]+)\.ipynb[^)]*\) \|$", re.MULTILINE)
# In a view, these words usually have another meaning than the glossary's.
AMBIGUOUS = re.compile(
    "available|base|chart|condition|dump|environment|key|limit|log|operator|overlay|port|prefer|"
    "registry|release|request|require|Role|rule|snapshot|status|values|weight"
)


def render_module() -> str:
    """Return the module, which lists the spellings, definition and notebook of each term."""
    rows = (
        json.dumps([names.split(", "), text.replace("`", ""), lesson], ensure_ascii=False)
        for names, text, lesson in ROW.findall(SOURCE.read_text("utf-8"))
        if not AMBIGUOUS.fullmatch(names)
    )
    return (
        "// Generated from notebooks/glossary.md by `python -m generators.glossary`.\n\n"
        "// biome-ignore format: one term per line\n"
        "export const GLOSSARY = [\n" + "".join(f"  {row},\n" for row in rows) + "];\n"
    )


if __name__ == "__main__":
    TARGET.write_text(render_module(), "utf-8")
