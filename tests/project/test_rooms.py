"""The recipes for a class run as the manual writes them, as far as they can without a hub."""

import json
import os
import shlex
import signal
import subprocess
import sys
import threading
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from tests.conftest import program
from tests.project.test_examples import BLOCK
from tests.support.tidy import ROOT

pytestmark = [pytest.mark.slow, pytest.mark.skipif(os.name != "posix", reason="needs Unix")]

TIMEOUT_SECONDS = 1200
# What The Littlest JupyterHub 2.0 installs for its users. The hub's version is not the latest, so
# that a recipe fails if it lets the users' copy drift away from the hub's.
HUB_CONDA_PACKAGES = ["python=3.12", "conda=24.7.1", "mamba", "pip"]
HUB_VERSION = "5.2.1"
HUB_PIP_PACKAGES = [
    f"jupyterhub=={HUB_VERSION}",
    "notebook",
    "nbgitpuller",
    "jupyter-resource-usage",
]
CHART_REPOSITORY = "https://hub.jupyter.org/helm-chart/"
# The chart of Zero to JupyterHub 4 accepts only strings for these two values.
IMAGE = {"properties": {"name": {"type": "string"}, "tag": {"type": "string"}}}
CHART = {
    "Chart.yaml": "{apiVersion: v2, name: jupyterhub, version: 4.0.0}",
    "values.schema.json": json.dumps(
        {"properties": {"singleuser": {"properties": {"image": IMAGE}}}}
    ),
    "templates/image.yaml": "{{ with .Values.singleuser.image }}image: {{.name}}:{{.tag}}{{end}}",
}


def find_recipe(words):
    page = (ROOT / "docs/teaching/rooms.md").read_text("utf-8")
    (code,) = [block["code"] for block in BLOCK.finditer(page) if words in block["code"]]
    return code


def build_environment(*folders, **variables):
    """Return an environment in which only `folders` and the system have programs and packages."""
    own = ("KUBE", "PYTHON", "JUPYTER", "VIRTUAL_ENV", "XDG_", "HELM_")
    kept = {name: value for name, value in os.environ.items() if not name.startswith(own)}
    return {**kept, "PATH": os.pathsep.join([*map(str, folders), os.defpath]), **variables}


def run(script, folder, environment):
    result = subprocess.run(
        ["bash", "-e", "-c", script],
        cwd=folder,
        env=environment,
        capture_output=True,
        text=True,
        timeout=TIMEOUT_SECONDS,
    )
    assert result.returncode == 0, result.stdout[-4000:] + result.stderr[-4000:]
    return result.stdout


@pytest.mark.sweep
def test_the_littlest_jupyterhub_gets_kubelab_and_keeps_what_the_hub_needs(tmp_path):
    micromamba, users = program("micromamba", "install it from conda-forge"), tmp_path / "user"
    environment = build_environment(users / "bin", CONDA_NOTIFY_OUTDATED_CONDA="false")
    new_hub = [
        [micromamba, "create", "-qy", "-p", str(users), "-c", "conda-forge", *HUB_CONDA_PACKAGES],
        ["pip", "install", "--quiet", *HUB_PIP_PACKAGES],
    ]
    run("\n".join(map(shlex.join, new_hub)), tmp_path, environment)
    # Miniforge, which the hub installs, uses only this channel.
    (users / ".condarc").write_text("channels: [conda-forge]\n")
    sudo = 'sudo() { case $1 in -E) shift; "$@" ;; tljh-config) ;; *) return 1 ;; esac; }\n'
    recipe = find_recipe("tljh-config").replace("URL", shlex.quote(str(ROOT)))
    run(sudo + recipe, tmp_path, environment)

    assert run("jupyterhub-singleuser --version", tmp_path, environment).strip() == HUB_VERSION
    extensions = run("jupyter server extension list 2>&1", tmp_path, environment)
    for name in ("jupyterlab", "nbgitpuller", "jupyter_resource_usage", "jupyter_server_proxy"):
        assert f"Validating {name}" in extensions
    run("conda list && kubelab demo", tmp_path, environment)
    run("jupyter execute kubelab/notebooks/5-scheduler.ipynb", tmp_path, environment)


def test_zero_to_jupyterhub_gets_the_image_that_the_recipe_builds(tmp_path):
    helm = program("helm", "see tests/README.md")
    environment = build_environment(Path(helm).parent, HOME=str(tmp_path))
    for name, text in CHART.items():
        (path := tmp_path / "chart" / name).parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    run("helm package chart && helm repo index .", tmp_path, environment)
    build, install = find_recipe("helm upgrade").replace("REGISTRY", "example").split("\n", 1)
    handler = partial(SimpleHTTPRequestHandler, directory=tmp_path)
    with ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            install = install.replace(CHART_REPOSITORY, f"http://127.0.0.1:{server.server_port}")
            manifests = run(install.replace("upgrade --install", "template"), ROOT, environment)
        finally:
            server.shutdown()

    repo2docker = pytest.importorskip("repo2docker.__main__")
    options = repo2docker.get_argparser().parse_args(shlex.split(build)[1:])
    assert options.push
    assert f"image: {options.image_name}\n" in manifests


@pytest.mark.sweep
def test_a_computer_that_is_never_online_installs_from_collected_wheels(tmp_path, request):
    python = Path(sys.executable).parent
    clone = f"git clone --quiet {shlex.quote(str(ROOT))} clone && cd clone\n"
    run(f"{clone}{find_recipe('pip wheel')}mv wheels ..", tmp_path, build_environment(python))

    proxy = request.getfixturevalue("refusing_proxy")
    environment = build_environment(python, HOME=str(tmp_path), BROWSER="true", PIP_FIND_LINKS="")
    # The tests may run as root, which a learner does not.
    (tmp_path / ".jupyter").mkdir()
    (tmp_path / ".jupyter/jupyter_server_config.py").write_text("c.ServerApp.allow_root = True")
    with subprocess.Popen(
        ["timeout", str(TIMEOUT_SECONDS), "bash", "-e", "-c", find_recipe("--no-index")],
        cwd=tmp_path,
        env=environment,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        start_new_session=True,
    ) as process:
        lines = []
        for line in process.stdout:
            lines.append(line)
            if "is running at" in line:
                os.killpg(process.pid, signal.SIGTERM)
    assert any("is running at" in line for line in lines), "".join(lines[-40:])
    assert (tmp_path / "kubelab-notebooks/0-start.ipynb").exists()
    assert proxy.requests == []
