"""A missing private interface of IPython, ipywidgets or anywidget stops only its own feature."""

import subprocess

import pytest

from kubelab.views.core.widgets import page
from kubelab.views.core.widgets.saved_output import WIDGET_MIME_TYPE
from tests.project.bench.rerun_memory import open_notebook
from tests.support.tidy import ROOT

pytestmark = [pytest.mark.native, pytest.mark.slow]

# The owners of these attributes still need them, so they are missing only for kubelab.
HIDE = """
import sys, ipywidgets

def hide(owner, name):
    get = owner.__getattribute__
    def get_unless_hidden(self, wanted):
        if wanted == name:
            caller = sys._getframe(1)
            while caller.f_code.co_name == "get_unless_hidden":
                caller = caller.f_back
            if caller.f_globals.get("__name__", "").startswith("kubelab"):
                raise AttributeError(name)
        return get(self, wanted)
    owner.__getattribute__ = get_unless_hidden

hide(ipywidgets.Widget, "_msg_callbacks")
shell = get_ipython()
for path in {paths!r}.split():
    owner, _, name = path.rpartition(".")
    hide(type(getattr(shell, owner, shell)), name)
exec({startup!r}, dict(__name__="kubelab_startup"))
"""
IPYTHON = """events.callbacks user_ns_hidden history_manager.outputs history_manager.input_hist_raw
extension_manager.loaded Completer.custom_matchers magics_manager.registry"""
# This model has loaded too slowly, so anywidget's handler rejects every message.
SLOW_MODEL = """
let heard = false, receive;
class Base { once() {} async _handle_comm_msg() { heard = true; } }
class Any extends Base { async _handle_comm_msg() { throw new Error("timed out"); } }
const inner = new Any();
inner.comm = {
  on_msg: (listener) => { receive = listener; },
  send: () => setTimeout(receive, 0, { content: { data: { state: { whole: {} } } } }),
};
const model = { get() {}, set: () => inner };
CHANGE;
const widget = guardModel({ initialize() {}, render: () => console.log(JSON.stringify(heard)) });
widget.initialize({ model });
widget.render({});
"""


@pytest.mark.parametrize("paths", [IPYTHON, "kernel.get_parent"], ids=["ipython", "ipykernel"])
def test_cells_run_and_rerun(paths):
    pytest.importorskip("anywidget")
    pytest.importorskip("ipykernel")
    startup = (ROOT / "kubelab/cli/jupyter_config/startup.py").read_text("utf-8")
    view = "from kubelab import Cluster\nc = Cluster()\nc.show()"
    with open_notebook() as notebook:
        notebook.run(HIDE.format(paths=paths, startup=startup))
        for code in ("report()", view, view):
            outputs = str(notebook.run(code, code))
            assert WIDGET_MIME_TYPE in outputs and "AttributeError" not in outputs
        assert "node-1" in str(notebook.run("%kubectl get nodes"))


@pytest.mark.parametrize(
    ("change", "is_reconnected"),
    [
        ("", True),
        ("Object.setPrototypeOf(inner, class extends Any {}.prototype)", True),
        ("delete Base.prototype._handle_comm_msg", False),
        ("Base.prototype._handle_comm_msg = () => { throw new Error(); }", False),
        ("inner._handle_comm_msg = undefined", False),
        ("delete inner.comm", False),
        ("delete inner.comm.on_msg", False),
        ("delete inner.comm.send", False),
        ("model.set = () => {}", False),
    ],
)
def test_a_slow_view_renders(node, change, is_reconnected):
    script = (page.HERE / "jupyter_model.js").read_text("utf-8")
    script += SLOW_MODEL.replace("CHANGE", change)
    output = subprocess.check_output([node], input=script, text=True, timeout=60)
    assert output.strip() == str(is_reconnected).lower()
