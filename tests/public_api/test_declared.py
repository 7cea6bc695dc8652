"""The declared API exists, and the manual and the notebooks use nothing else."""

import pytest

from tests.make_outputs import list_notebooks
from tests.public_api.declared import find_used_names, join_cells, read_declared_names, resolve
from tests.tidy import ROOT

CURRENT, FORMER = read_declared_names()


@pytest.mark.native
def test_every_name_that_a_release_offered_exists():
    for name in sorted(CURRENT | FORMER):
        resolve(name)


def test_the_manual_and_the_notebooks_use_only_declared_names():
    pages = [ROOT / "README.md", *ROOT.glob("docs/**/*.md"), *ROOT.glob("notebooks/**/*.md")]
    pages += ROOT.glob("kubelab/diy/starters/*.py")
    texts = {path: path.read_text("utf-8") for path in pages}
    texts |= {path: join_cells(path.read_text("utf-8")) for path in list_notebooks()}
    undeclared = {
        str(path): names
        for path, text in texts.items()
        if (names := find_used_names(text) - CURRENT)
    }
    assert not undeclared, "use a public name, or add these to docs/reference/public-names.md"


@pytest.mark.parametrize("package", ["", ".cluster", ".diy", ".etcd", ".learn", ".views"])
def test_the_exports_of_a_public_package_are_declared(package):
    module = resolve(f"kubelab{package}")
    assert {f"{module.__name__}.{name}" for name in module.__all__} <= CURRENT


@pytest.mark.parametrize(
    "code",
    [
        "from kubelab.sim.fork import copy",
        "from kubelab.sim.fork import (\n    other,\n    copy as clone,\n)",
        "from kubelab.sim import fork as f\nf.copy(1)",
        "Call `kubelab.sim.fork.copy`.",
    ],
)
def test_an_internal_name_is_noticed(code):
    assert "kubelab.sim.fork.copy" in find_used_names(code) - CURRENT
