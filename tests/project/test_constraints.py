"""Binder, the site and CI install the exact versions in `constraints.txt`."""

import re
from importlib import metadata

import pytest
from packaging.requirements import Requirement

from tests.support.tidy import ROOT
from website import course, downloads
from website.downloads import canonical

pytestmark = pytest.mark.native


def read_lines(name):
    lines = (ROOT / name).read_text("utf-8").splitlines()
    return [line for line in lines if line and not line.lstrip().startswith("#")]


def applies(requirement, python):
    host = {"python_version": python, "python_full_version": f"{python}.0", "extra": ""}
    return requirement.marker is None or requirement.marker.evaluate(host)


def read_versions(python):
    pins = map(Requirement, read_lines("constraints.txt"))
    return {one.name: str(one.specifier)[2:] for one in pins if applies(one, python)}


def list_pythons():
    workflows = " ".join(path.read_text("utf-8") for path in ROOT.glob(".github/workflows/*"))
    binder = read_lines("binder/runtime.txt")[0].removeprefix("python-")
    return sorted(
        {
            read_lines(".python-version")[0],
            binder,
            *re.findall(r'python-version: "([\d.]+)"', workflows),
        }
    )


def test_the_file_has_only_exact_versions_and_the_documented_command():
    for line in read_lines("constraints.txt"):
        assert re.fullmatch(r"[a-z0-9-]+==[\w.]+( ; .+)?", line)
    text = downloads.CONSTRAINTS.read_text("utf-8")
    assert "/" not in text
    command = re.search("uv pip compile .+", text)[0]
    assert f"{command} --upgrade" in read_lines("tests/README.md")


@pytest.mark.parametrize("python", list_pythons())
def test_the_versions_satisfy_every_declared_range(python):
    settings = pytest.importorskip("tomllib").loads((ROOT / "pyproject.toml").read_text("utf-8"))
    groups = [
        settings["build-system"]["requires"],
        settings["project"]["dependencies"],
        *settings["project"]["optional-dependencies"].values(),
        *settings["dependency-groups"].values(),
    ]
    versions = read_versions(python)
    # Installed packages tell what they need in turn, if they have the pinned version.
    groups += [
        package.requires or []
        for package in metadata.distributions()
        if versions.get(canonical(package.name)) == package.version
    ]
    for wanted in (Requirement(line) for group in groups for line in group):
        if wanted.name != "kubelab" and applies(wanted, python):
            assert versions[canonical(wanted.name)] in wanted.specifier, wanted


def test_binder_installs_only_pinned_packages():
    constraints, package, *others = read_lines("binder/requirements.txt")
    assert (ROOT / "binder" / constraints.removeprefix("-c ")).samefile(downloads.CONSTRAINTS)
    assert package.startswith("-e .[")
    assert downloads.pin(others)


@pytest.mark.parametrize(
    ("name", "is_pinned"),
    [
        (".ci/run", True),
        (".devcontainer/devcontainer.json", True),
        (".github/workflows/ci.yml", True),
        (".github/workflows/site.yml", True),
        (".github/workflows/sweep.yml", False),
    ],
)
def test_only_the_weekly_run_installs_open_ranges(name, is_pinned):
    installs = [line for line in read_lines(name) if "pip install" in line]
    assert {"-c constraints.txt" in line for line in installs} == {is_pinned}


def test_the_site_downloads_the_pinned_wheels_and_follows_a_renewal(tmp_path, monkeypatch):
    wanted = set()

    def fetch(command, what):
        names = command[command.index("-d") + 2 :]
        wanted.update(re.sub(r"--\S+ \S+", "", " ".join(names)).split())

    info = '{"info": {"python": "3.14.0", "abi_version": "1"}}'
    (tmp_path / "pyodide-lock.json").write_text(info, "utf-8")
    monkeypatch.setattr(downloads, "SCRATCH", tmp_path)
    monkeypatch.setattr(downloads, "fetch", fetch)
    monkeypatch.setattr(downloads, "pyodide", lambda npm: tmp_path)
    monkeypatch.setattr(course.subprocess, "run", lambda *_, **__: None)
    course.wheels(tmp_path, ROOT)
    pins = {f"{name}=={version}" for name, version in read_versions(downloads.PYTHON).items()}
    assert wanted - pins == {downloads.HYPOTHESIS}
    assert {"anywidget", "micropip", "pyyaml"} < {one.partition("=")[0] for one in wanted}

    monkeypatch.setattr(downloads, "CONSTRAINTS", tmp_path / "renewed.txt")
    downloads.CONSTRAINTS.write_text("\n".join([*pins, "h11==99"]), "utf-8")
    downloads.site()
    assert "h11==99" in wanted
    with pytest.raises(LookupError, match="no version of left-pad"):
        downloads.pin(["left_pad"])
