"""The aliases in the frozen compatibility table keep working.

`b8b38ae.txt` lists the names of that release that are reached through an alias, and
`aliased_paths.txt` the module paths that any release reached through one. For the names that
releases offered to users, see `tests/project/public_api/test_declared.py`.
"""

import importlib
import inspect
import pkgutil
import subprocess
import sys
from pathlib import Path

import pytest

import kubelab
from kubelab._compat import importer, table


def read_names(file):
    rows = [line.split(":") for line in Path(__file__).with_name(file).read_text().splitlines()]
    return {module: names.split() for module, names in rows}


RELEASED, ALIASED_PATHS = read_names("b8b38ae.txt"), read_names("aliased_paths.txt")
NOTEBOOK_IMPORTS = Path(__file__).with_name("notebook_imports.txt").read_text().splitlines()

pytestmark = [pytest.mark.slow, pytest.mark.native]


def is_kubelab_class(cls):
    return cls.__module__.startswith("kubelab.")


@pytest.mark.promise
def test_every_released_name_still_resolves():
    missing = []
    for path, names in RELEASED.items():
        module = importlib.import_module(path)
        missing += [f"{path}:{name}" for name in names if not hasattr(module, name)]
    assert missing == []


@pytest.mark.promise
def test_every_path_that_an_alias_reached_still_imports():
    missing = []
    for package, children in ALIASED_PATHS.items():
        for child in children:
            try:
                importlib.import_module(f"{package}.{child}")
            except ModuleNotFoundError:
                missing.append(f"{package}.{child}")
            else:
                exec(f"from {package} import {child}", {})
    assert missing == [], "commit your change, and run `python -m tests.compat.record_paths`"


def test_an_old_path_gives_the_current_module_and_not_a_copy():
    for path in sorted({*RELEASED, *table.MOVED}):
        module = importlib.import_module(path)
        assert module.__name__ == importer.current_path(path)
        assert module is sys.modules[module.__name__]


def test_no_current_module_is_hidden_by_an_old_path():
    paths = [module.name for module in pkgutil.walk_packages(kubelab.__path__, "kubelab.")]
    assert len(paths) > 900
    assert [path for path in paths if importer.current_path(path) != path] == []


def test_no_old_path_replaces_a_current_module_in_its_package():
    paths = {module.name for module in pkgutil.walk_packages(kubelab.__path__, "kubelab.")}
    for package, children in importer.OLD_SUBMODULES.items():
        for child, old_path in children.items():
            path = f"{package}.{child}"
            assert path not in paths or table.MOVED[old_path] == path


def test_every_renamed_name_leads_to_its_replacement():
    for path, names in table.RENAMED.items():
        module = importlib.import_module(path)
        for old_name in names:
            assert old_name not in vars(module), f"{path} uses {old_name} for something else"
            class_name, _, member = old_name.rpartition(".")
            if not class_name:
                getattr(module, old_name)
                continue
            owner = getattr(module, class_name)
            if hasattr(owner, names[old_name]):
                assert getattr(owner, member) == getattr(owner, names[old_name])
            else:
                # An instance attribute, which the class declares or assigns.
                sources = [
                    inspect.getsource(base) for base in owner.__mro__ if is_kubelab_class(base)
                ]
                assert any(names[old_name] in source for source in sources), old_name


def test_what_never_existed_is_reported_as_usual():
    with pytest.raises(ModuleNotFoundError, match="nothing"):
        importlib.import_module("kubelab.console.nothing")
    with pytest.raises(ImportError, match="nothing"):
        from kubelab.controllers.deployment import nothing  # noqa: F401


@pytest.mark.parametrize(
    "program",
    [
        "import kubelab.etcd.raft, kubelab.api.yamltext; kubelab.etcd.raft.__name__",
        "from kubelab.practice.progress import ProgressStore",
        "import kubelab.ingress.nginx; assert kubelab.ingress.nginx.MANIFEST.exists()",
        "from kubelab.console.kubeadm import joining, certs; joining.__name__, certs.__name__",
        "from kubelab.controllers.deployment import *; DeploymentController",
        "from kubelab.__main__ import main; from kubelab.cluster import build",
        "import kubelab.views.cluster, kubelab.views.export\n"
        "assert callable(kubelab.views.cluster) and callable(kubelab.views.export)",
        "import kubelab.views.stage.picture as picture; picture.__name__",
        "from kubelab.learn.units.nb28_pod_network.questions import MOMENTS, UNIT\n"
        "assert UNIT.moments == MOMENTS and MOMENTS[0].id == '28.a'",
    ],
)
def test_old_imports_work_without_warnings_in_a_new_process(program):
    root = Path(kubelab.__file__).parent.parent
    subprocess.run([sys.executable, "-W", "error", "-c", program], cwd=root, check=True)


@pytest.mark.parametrize("statement", NOTEBOOK_IMPORTS)
def test_the_imports_of_the_released_notebooks_work(statement):
    exec(statement, {})
