"""Optional parts load on first use, and work whichever of them is used first."""

import subprocess
import sys

import pytest

from tests.support.tidy import ROOT

pytestmark = [pytest.mark.slow, pytest.mark.native]

BOOT = "from kubelab import Cluster, views; c = Cluster(3); c.settle()"
OPTIONAL = (
    "addons.load.generator",
    "learn",
    "node.programs.agnhost",
    "node.programs.pyapp",
    "node.programs.samples",
    "node.programs.shell.commands",
    "tools.imported",
    "tools.nodetools",
    "tools.serve",
    "tools.terminal",
)


def list_loaded_modules(code):
    command = [sys.executable, "-W", "error", "-c", f"{code}\nimport sys; print(*sys.modules)"]
    names = subprocess.check_output(command, cwd=ROOT, text=True).split()
    return {name.removeprefix("kubelab.") for name in names if name.startswith("kubelab.")}


def test_a_boot_loads_no_optional_part():
    loaded = list_loaded_modules(BOOT)
    assert [name for name in loaded if name.startswith((*OPTIONAL, "views."))] == []


def test_the_first_picture_loads_only_its_own_view():
    loaded = list_loaded_modules(f"{BOOT}; views.architecture(c).picture().svg()")
    assert [name for name in loaded if name.startswith(OPTIONAL)] == []
    assert {name for name in loaded if name.endswith("_view.view")} == {
        "views.architecture_view.view"
    }


def test_the_build_labs_load_without_the_course():
    loaded = list_loaded_modules("from kubelab import diy; diy.Scheduler")
    assert {name.split(".")[1] for name in loaded if name.startswith("learn.")} == {"diy"}


def test_every_function_of_the_course_can_be_loaded_first():
    list_loaded_modules("""
import sys, kubelab.learn
for name in kubelab.learn.__all__:
    for module in [each for each in sys.modules if each.startswith("kubelab.learn.")]:
        vars(kubelab.learn).pop(module.removeprefix("kubelab.learn."), None)
        del sys.modules[module]
    assert callable(getattr(kubelab.learn, name)), name
""")


def test_every_view_can_be_loaded_first():
    list_loaded_modules("""
import sys, kubelab.views
for name in kubelab.views.__all__:
    for module in [each for each in sys.modules if each.startswith("kubelab.views")]:
        del sys.modules[module]
    import kubelab.views
    assert callable(getattr(kubelab.views, name)), name
""")


def test_a_plain_import_installs_no_hook_and_reaches_every_public_name():
    list_loaded_modules("""
import operator, sys
finders = list(sys.meta_path)
import kubelab
assert sys.meta_path == finders
assert not {"kubelab.learn", "kubelab.views", "kubelab.diy", "kubelab.etcd"} & set(sys.modules)
operator.attrgetter(
    "addons.devices.driver.MANIFEST", "addons.ingress.nginx.MANIFEST",
    "addons.metrics.adapter.MANIFEST", "etcd.Etcd", "views.cluster", "learn.checks.require",
    "diy.Scheduler",
)(kubelab)
assert not hasattr(kubelab, "nothing")
""")


@pytest.mark.skipif(sys.version_info < (3, 15), reason="older versions ignore __lazy_modules__")
def test_a_healthy_ending_loads_nothing_that_tries_a_fix():
    loaded = list_loaded_modules(f"""{BOOT}
c.kubectl("create deployment web --image=nginx"); c.settle(); views.scheduler(c).picture().svg()
""")
    assert "explain.checkup.findings" in loaded
    unneeded = ("blame.search", "losses", "remedies", "restores", "trials")
    assert [name for name in unneeded if f"explain.checkup.{name}" in loaded] == []
