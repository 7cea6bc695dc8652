"""Load the JavaScript and CSS of the views."""

from __future__ import annotations

from base64 import b64encode
from functools import lru_cache
from pathlib import Path
from zlib import compress, crc32

from kubelab.views.core.drawing.palette import build_theme_css
from kubelab.views.core.widgets.bundling import bundle_module

HERE = Path(__file__).parent
WEB = HERE.parent / "web"
MODULE = WEB / "view.js"


@lru_cache(maxsize=1)
def load_module() -> str:
    """Return the ES module that all views use."""
    return bundle_module(MODULE)


@lru_cache(maxsize=1)
def load_player() -> str:
    """Return the views' module together with the player, which stands in for the kernel."""
    return bundle_module(WEB / "player.js")


def build_loader(module: str = "") -> str:
    """Return a wrapper module that adds a widget's still, and loads its module only once.

    A page never releases a module, and every widget brings its own. The wrapper therefore holds the
    shared module in compressed form, and only the first widget unpacks it. The default is the
    views' module.
    """
    text = b64encode(compress((module or load_module()).encode())).decode()
    return f"""\
{(HERE / "saved_output.js").read_text("utf-8")}
{(HERE / "jupyter_model.js").read_text("utf-8")}
const shared = await (globalThis["kubelab-{crc32(text.encode()):08x}"] ??= importPacked("{text}"));
export default () => guardModel(addStill(shared.default));
"""


@lru_cache(maxsize=1)
def load_stylesheet() -> str:
    """Return the style sheet for all views, starting with the colors of both themes."""
    editors = ("../../terminal_view/line_editor.css", "../../terminal_view/file_editor.css")
    sheets = (
        "view.css",
        "working.css",
        *editors,
        "controls.css",
        "details.css",
        "questions.css",
        "checklist.css",
        "task_pane.css",
    )
    return build_theme_css() + "".join((WEB / name).read_text("utf-8") for name in sheets)
