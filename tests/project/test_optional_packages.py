"""A feature whose package is absent or broken says which, and gives advice that works."""

import re
import sys

import pytest

from kubelab.sim.host import optional
from kubelab.sim.interface import tables
from kubelab.views.core.exports import images
from kubelab.views.core.widgets import widget
from kubelab.views.plotting import graphs
from tests.support.tidy import ROOT

pytestmark = pytest.mark.slow

# A source must follow the name, as in `kubelab[lab] @ git+URL`, or precede it, as in `./kubelab`.
BY_NAME = re.compile(
    r"(pipx? install|uvx( --from)?|uv (tool install|add))( -\S+)* \\?['\"]?kubelab\b(?!\S* @)"
    r"|[Ii]nstall\s+`?kubelab(\[|`| with)"
)
FEATURES = {
    "pandas": lambda: tables.to_dataframe([]),
    "networkx": graphs._new_graph,
    "resvg_py": lambda: images.rasterize("<svg/>", 1),
    "anywidget": lambda: widget.embed(None),
    "sidecar": lambda: widget.dock(None),
}


@pytest.fixture
def break_package(tmp_path, monkeypatch):
    def replace(module, source):
        (tmp_path / f"{module}.py").write_text(source)
        monkeypatch.delitem(sys.modules, module, raising=False)
        monkeypatch.syspath_prepend(tmp_path)

    return replace


def test_nothing_advises_installing_kubelab_by_name():
    assert BY_NAME.search("pip install -U 'kubelab[lab]'") and BY_NAME.search("install kubelab[x]")
    paths = [ROOT / "README.md"]
    for folder in ("kubelab", "docs", "notebooks", "website", "scripts"):
        for suffix in ("py", "js", "mjs", "md", "yaml", "html", "ipynb"):
            paths += (ROOT / folder).rglob(f"*.{suffix}")
    texts = {path: path.read_text("utf-8") for path in paths if path.is_file()}
    assert not {path: hit[0] for path, text in texts.items() if (hit := BY_NAME.search(text))}


@pytest.mark.parametrize("module", FEATURES)
def test_an_absent_package_is_named(module, monkeypatch):
    monkeypatch.setitem(sys.modules, module, None)
    advice = f"run `pip install {module.replace('_', '-')}`"
    with pytest.raises((ImportError, RuntimeError), match=advice):
        FEATURES[module]()


@pytest.mark.parametrize("module", FEATURES)
@pytest.mark.parametrize(
    ("source", "reason"),
    [
        ("raise ImportError('DLL load failed')", "DLL load failed"),
        ("raise ValueError('dtype size changed')", "dtype size changed"),
        ("import its_dependency", "No module named 'its_dependency'"),
    ],
)
def test_a_broken_package_shows_the_reason(module, source, reason, break_package):
    break_package(module, source)
    with pytest.raises((ImportError, RuntimeError), match=f"is installed but .*{reason}") as raised:
        FEATURES[module]()
    assert "pip install" not in str(raised.value)


def test_a_fallback_is_explained_once_and_only_for_a_broken_package(break_package, capsys):
    break_package("broken_widgets", "raise OSError('bad image')")
    for module in ("absent_widgets", "broken_widgets", "broken_widgets"):
        assert not optional.can_import(module, "a live view")
    [line] = capsys.readouterr().err.splitlines()
    assert "broken_widgets" in line and "bad image" in line
