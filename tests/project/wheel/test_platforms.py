"""Lessons work with Colab's package versions, with the lowest allowed versions, and in Firefox."""

import os
import re
import subprocess
import sys

import nbformat
import pytest

from tests.conftest import program
from tests.support.pythons import find_python
from tests.support.tidy import ROOT
from tests.views.browser import notebook
from tests.views.browser.lab import FAILED, IDLE, READY, START_SECONDS, Lab

pytestmark = pytest.mark.slow
in_sweep = pytest.mark.skipif(not os.environ.get("KUBELAB_EVERY"), reason="only in .ci/sweep")

# From github.com/googlecolab/backend-info.
COLAB_PYTHON = "3.13"
COLAB = [
    "anywidget==0.9.21",
    "ipykernel==6.17.1",
    "ipython==7.34.0",
    "ipywidgets==7.7.1",
    "jupyter-client==7.4.9",
    "traitlets==5.7.1",
]
LESSONS = ["5-scheduler"]
if os.environ.get("KUBELAB_EVERY"):
    LESSONS += [
        "more/scheduler-filtering",
        "more/shipping-your-app",
        "build/01-replicaset-controller",
    ]
# These use cryptography, dnspython, Flask, h11, Matplotlib, NetworkX and wsproto.
USES_DEPENDENCIES = [
    "tests/node/programs/apps/test_tutorials.py",
    "tests/tools/serve/test_access.py",
    "tests/views/plotting/test_plots.py",
]
# WebDriver's code for the key.
ENTER = "\ue007"
EXECUTE = """
import sys, nbclient, nbformat
lesson = nbformat.reads(sys.stdin.read(), 4)
nbclient.execute(lesson, timeout=600)
print(nbformat.writes(lesson))
"""


class Environment:
    """A virtual environment in which the checkout is not visible."""

    def __init__(self, folder, python):
        own = ("KUBELAB_STILL", "KUBELAB_PROGRESS", "PYTHON", "JUPYTER")
        self.env = {name: value for name, value in os.environ.items() if not name.startswith(own)}
        self.env |= {"VIRTUAL_ENV": str(folder), "UV_PYTHON_DOWNLOADS": "never"}
        self.env |= {"IPYTHONDIR": str(folder / "ipython"), "JUPYTER_DATA_DIR": str(folder)}
        self.python, self.uv = folder / "bin/python", program("uv", "pip install uv")
        self.run(self.uv, "venv", "--seed", "--python", python, folder)

    def run(self, *command, **options):
        result = subprocess.run(
            command, env=self.env, capture_output=True, text=True, timeout=1200, **options
        )
        assert result.returncode == 0, result.stdout[-4000:] + result.stderr[-4000:]
        return result.stdout

    def install(self, *arguments):
        self.run(self.uv, "pip", "install", *arguments)

    def run_alone(self, name, wheel, folder):
        """Run a lesson in an empty folder, after the first cell that the manual gives for Colab."""
        manual = (ROOT / "docs/reference/installation.md").read_text("utf-8")
        first_cell = re.search(r"```python\n(%pip .*?)```", manual, re.S)[1]
        lesson = nbformat.read(ROOT / f"notebooks/{name}.ipynb", 4)
        if subfolder := name.rpartition("/")[0]:
            first_cell += f"%cd {subfolder}"
        lesson.cells.insert(0, nbformat.v4.new_code_cell(first_cell))
        self.run_notebook(lesson, wheel, folder)

    def run_notebook(self, lesson, wheel, folder):
        """Run a notebook, which installs the wheel instead of the repository."""
        for cell in lesson.cells:
            cell.source = re.sub(r"git\+\S+", lambda _: str(wheel), cell.source)
        text = self.run(self.python, "-c", EXECUTE, input=nbformat.writes(lesson), cwd=folder)
        cells = nbformat.reads(text, 4).cells
        outputs = [output for cell in cells for output in cell.get("outputs", [])]
        assert any("application/vnd.jupyter.widget-view+json" in o.get("data", {}) for o in outputs)
        # A magic or a callback that fails does not fail its cell.
        printed = "".join(output.get("text", "") for output in outputs)
        assert not re.search("Error in callback|does not exist|failed to load", printed)


@pytest.fixture(scope="module")
def colab(tmp_path_factory):
    # Colab's packages do not work on the newest Python.
    python = find_python(COLAB_PYTHON) or pytest.skip(f"needs Python {COLAB_PYTHON}")
    environment = Environment(tmp_path_factory.mktemp("colab"), python)
    environment.install(*COLAB, "matplotlib", "nbclient", "networkx")
    return environment


@pytest.fixture(scope="module")
def lowest(tmp_path_factory):
    python = find_python("3.13") or sys.executable
    environment = Environment(tmp_path_factory.mktemp("lowest"), python)
    requirements = ["-r", ROOT / "pyproject.toml", "--extra=lab", "--extra=apps"]
    environment.install("--resolution=lowest-direct", "--only-binary=:all:", *requirements)
    return environment


@pytest.mark.sweep
def test_the_notebook_behind_the_colab_link_runs_as_it_is(colab, wheel, tmp_path):
    colab.run_notebook(nbformat.read(ROOT / "colab/start.ipynb", 4), wheel, tmp_path)


@pytest.mark.parametrize("name", LESSONS)
@pytest.mark.sweep
def test_a_lesson_runs_alone_with_colabs_versions(name, colab, wheel, tmp_path):
    colab.run_alone(name, wheel, tmp_path)
    assert set(COLAB) <= set(colab.run(colab.uv, "pip", "freeze").split())


@pytest.mark.sweep
@in_sweep
@pytest.mark.parametrize("name", LESSONS)
def test_a_lesson_runs_with_the_lowest_versions(name, lowest, wheel, tmp_path):
    lowest.run_alone(name, wheel, tmp_path)


@pytest.mark.sweep
@in_sweep
def test_the_lowest_versions_have_what_kubelab_uses(lowest):
    lowest.install("pytest", "hypothesis")
    # Old releases use what their own dependencies have since deprecated.
    options = ["-q", "-W", "ignore", "-p", "no:cacheprovider", *USES_DEPENDENCIES]
    lowest.run(lowest.python, "-m", "pytest", *options, cwd=ROOT)


class FirefoxLab(Lab):
    def _browse(self):
        webdriver = pytest.importorskip("selenium.webdriver", reason="pip install selenium")
        remedy = ".ci/install-system --firefox"
        options = webdriver.FirefoxOptions()
        options.binary_location = program("firefox-esr", remedy)
        options.add_argument("-headless")
        # Without DNS, Firefox contacts none of its own services.
        options.set_preference("network.dns.disabled", True)
        options.set_preference("network.proxy.type", 0)
        service = webdriver.FirefoxService(program("geckodriver", remedy))
        self.driver = self.stack.enter_context(webdriver.Firefox(options, service))
        self.driver.set_window_size(1280, 1000)
        self.driver.implicitly_wait(START_SECONDS)

    def evaluate(self, function):
        return self.driver.execute_script(f"return ({function})()")

    def wait_for(self, function):
        from selenium.webdriver.support.wait import WebDriverWait

        WebDriverWait(self.driver, START_SECONDS).until(lambda _: self.evaluate(function))

    def find(self, selector):
        return self.driver.find_element("css selector", selector)


@pytest.mark.sweep
@in_sweep
def test_the_workbench_responds_in_firefox(tmp_path):
    source = "from kubelab import Cluster\nc = Cluster(nodes=2)\nc.settle()\nc.show()"
    notebook.write(tmp_path / "bench.ipynb", source)
    with FirefoxLab(tmp_path, "") as lab:
        lab.driver.get(f"{lab.url}/lab/tree/bench.ipynb?token={lab.token}")
        lab.wait_for(READY)
        lab.evaluate("() => { jupyterapp.commands.execute('notebook:run-all-cells'); }")
        lab.find(".kubelab-live .kl svg g")
        lab.wait_for(IDLE)
        lab.find(".kl-console textarea").send_keys("kubectl run fox --image=nginx", ENTER)
        lab.wait_for("() => document.querySelector('.kl-console').textContent.includes('created')")
        lab.wait_for(IDLE)
        lab.find(".kl").send_keys("e")
        lab.find('.kubelab-live .kl g[data-kind="Pod"][data-name$="fox"]')
        lab.wait_for(IDLE)
        lab.find(".kl").send_keys("u")
        lab.wait_for("""() => !document.querySelector('[data-key="pod/default/fox"]')""")
        assert lab.evaluate(FAILED) == []
