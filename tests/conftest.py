"""Options and fixtures that all tests share.

The fixtures `node`, `npm` and `chromium` return the path of a program. If it is missing, they skip
the test and explain how to install it.
"""

from __future__ import annotations

import gc
import os
import shutil
import sys
from collections.abc import Callable
from functools import cache
from typing import Any

import pytest
from hypothesis import settings

from kubelab.learn.packs.loading import lesson_file
from kubelab.learn.packs.results import progress
from kubelab.learn.packs.results.progress import ProgressStore
from kubelab.sim.records import internal_errors
from tests.support import tiers
from tests.support.gc_thresholds import GC_THRESHOLDS

# Property tests use the same examples in every run, and have no deadline.
settings.register_profile("kubelab", derandomize=True, deadline=None, database=None)
settings.load_profile("kubelab")

# An exception in a simulated program fails its test, also in a kernel or in the grader's process.
os.environ[internal_errors.STRICT_VARIABLE] = "1"

# Pyodide keeps the default thresholds, because it has little memory.
if sys.platform != "emscripten":
    gc.set_threshold(*GC_THRESHOLDS)

# These tests need sockets, processes, threads or POSIX even to be imported.
NATIVE_ONLY = [
    "learn/grading/test_every_task.py",
    "learn/grading/test_exports.py",
    "learn/grading/test_right_files.py",
    "learn/grading/test_tasks.py",
    "learn/packs/test_terminal.py",
    "project/pyodide/*",
    "project/site/*",
    "project/test_constraints.py",
    "project/test_manual.py",
    "project/test_notebooks.py",
    "project/test_packaging.py",
    "project/test_rooms.py",
    "project/test_trace_hash.py",
    "project/wheel",
    "project/wheel/*",
    "stories/realnode/*",
    "stories/realplane/*",
    "tools/etcdctl/test_against_real.py",
    "tools/imported/test_following.py",
    "tools/imported/test_reading.py",
    "tools/imported/test_real.py",
    "tools/kubeconfig/*",
    "tools/serve/*",
    "views/browser/*",
]
if sys.platform == "emscripten":
    collect_ignore_glob = NATIVE_ONLY
elif sys.platform == "win32":
    # Every tier imports all test files, and this one needs pseudo-terminals and SIGHUP.
    collect_ignore = ["learn/packs/test_terminal.py"]

# These folders run whole clusters for a long time, and take four fifths of the suite's time.
LONG = ("learn", "node/kubeadm", "project/bench", "stories", "views")


def is_long(file: str) -> bool:
    return file.startswith(tuple(f"tests/{folder}/" for folder in LONG))


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--update-golden", action="store_true", help="rewrite the golden files")
    parser.addoption(
        "--tier",
        choices=(*tiers.TIERS, "all"),
        default="all",
        help="run one tier of the tests (see tests/README.md), or all of them",
    )
    parser.addoption(
        "--shard",
        choices=(*tiers.SHARDS, "all"),
        help="run this quarter of --tier=sweep; the default is 1, or all if you name a path",
    )
    parser.addoption(
        "--quick",
        action="store_const",
        dest="tier",
        const="default",
        default="all",
        help="same as --tier=default",
    )
    parser.addoption(
        "--time-by-folder", action="store_true", help="print how long each folder's tests took"
    )


def get_shard(config: pytest.Config) -> str:
    if config.getoption("tier") != "sweep":
        return "all"
    has_paths = config.args_source is pytest.Config.ArgsSource.ARGS
    return config.getoption("shard") or ("all" if has_paths else tiers.SHARDS[0])


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if (tier := config.getoption("tier")) != "all":
        config.hook.pytest_deselected(items=[one for one in items if tiers.get_tier(one) != tier])
        items[:] = [item for item in items if tiers.get_tier(item) == tier]
    if (shard := get_shard(config)) != "all":
        dealt = list(zip(items, tiers.assign_shards(one.nodeid for one in items), strict=True))
        config.hook.pytest_deselected(items=[one for one, own in dealt if own != shard])
        items[:] = [one for one, own in dealt if own == shard]
    if sys.platform == "emscripten":
        for item in items:
            if item.get_closest_marker("native"):
                item.add_marker(pytest.mark.skip(reason="no processes or sockets in a browser"))
    if config.pluginmanager.hasplugin("xdist"):
        group_for_xdist(items)


def pytest_sessionfinish() -> None:
    """Collect garbage once, because pytest, IPython and Python would each scan a gigabyte again."""
    gc.collect()
    gc.freeze()


def pytest_terminal_summary(terminalreporter, config: pytest.Config) -> None:
    if (shard := get_shard(config)) != "all":
        terminalreporter.line(f"This was shard {shard} of {len(tiers.SHARDS)}; --shard sets it.")
    if config.getoption("time_by_folder"):
        reports = [report for group in terminalreporter.stats.values() for report in group]
        terminalreporter.section("seconds by folder, added up over all processes")
        for folder, seconds in tiers.sum_by_folder(reports).most_common():
            terminalreporter.line(f"{seconds:7.0f}  {folder}")


def group_for_xdist(items: list[pytest.Item]) -> None:
    """Keep each file's tests in one process, so that shared fixtures are built only once.

    A few folders with expensive fixtures are kept together as a whole. Long tests are moved to the
    front, so that the run does not end with every process waiting for one.
    """
    first = ("pyodide", "site", "browser")
    together = (*first, "imported", "wheel")
    slow = {item.path for item in items if item.get_closest_marker("slow")}

    def position(item: pytest.Item) -> int:
        folder = item.path.parent.name
        if item.get_closest_marker("last"):
            return len(first) + 2
        if item.path.name == "test_notebooks.py":
            return 0
        if folder in first:
            return first.index(folder)
        return len(first) + (item.path not in slow and not is_long(item.nodeid))

    for item in items:
        if not item.get_closest_marker("xdist_group"):
            folder = item.path.parent.name
            group = folder if folder in together else item.nodeid.partition("::")[0]
            item.add_marker(pytest.mark.xdist_group(group))
    items.sort(key=position)


@pytest.fixture(scope="session", autouse=True)
def private_clusters(tmp_path_factory):
    """Give each test process its own clusters, kubeconfig and data folder."""
    folder = tmp_path_factory.mktemp("clusters")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("KUBELAB_HOME", str(folder / "home"))
        patch.setenv("KUBECONFIG", str(folder / "kubeconfig"))
        patch.setenv("XDG_DATA_HOME", str(folder / "data"))
        for name in ("KUBELAB_KUBECONFIG", "JUPYTERHUB_SERVICE_PREFIX", "JUPYTERHUB_PUBLIC_URL"):
            patch.delenv(name, raising=False)
        yield


@pytest.fixture(autouse=True)
def private_work(pytestconfig, tmp_path_factory):
    """Give a test that runs in the checkout its own progress file, and so its own task folders."""
    find_path, root = ProgressStore.path, pytestconfig.rootpath
    make_folder = cache(lambda: tmp_path_factory.mktemp("work"))

    def find_private_path():
        path = find_path()
        is_in_checkout = path.absolute().parent in (root, root / "notebooks")
        return make_folder() / path.name if is_in_checkout else path

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(ProgressStore, "path", staticmethod(find_private_path))
        yield


@pytest.fixture(scope="module", autouse=True)
def private_progress():
    """Forget the progress of other test files, which stays in memory while views are static."""
    progress._OPEN.pop("", None)


@pytest.fixture(scope="module", autouse=True)
def private_lessons():
    """Forget the lesson folders that other test files opened, because many have the same ID."""
    lesson_file.OPENED.clear()


@pytest.fixture
def update_golden(request: pytest.FixtureRequest) -> bool:
    """Whether golden files should be rewritten instead of compared."""
    return bool(request.config.getoption("--update-golden"))


@pytest.fixture(scope="session")
def node() -> str:
    return program("node", "apt-get install nodejs npm")


@pytest.fixture(scope="session")
def npm() -> str:
    return program("npm", "apt-get install npm")


@pytest.fixture(scope="session")
def chromium() -> str:
    pytest.importorskip("playwright", reason="no playwright: pip install playwright")
    from tests.views.browser.lab import find_chromium

    return find_chromium() or program("chromium", "apt-get install chromium fonts-dejavu-core")


@pytest.fixture(scope="session")
def fetched() -> Callable[..., Any]:
    """Call a function that downloads packages. If that fails, skip the test, except in CI."""
    from tests.project.pyodide.prepare import Unavailable

    def call(function: Callable[..., Any], *args: str) -> Any:
        try:
            return function(*args)
        except Unavailable as error:
            if os.environ.get("CI"):
                raise
            pytest.skip(str(error))

    return call


@pytest.fixture(scope="session")
def wheel(tmp_path_factory, pytestconfig, fetched):
    """A wheel built from this checkout."""
    from tests.project.pyodide.prepare import fetch

    folder = tmp_path_factory.mktemp("wheel")
    options = ["-q", "--no-deps", "-w", str(folder), str(pytestconfig.rootpath)]
    fetched(fetch, [sys.executable, "-m", "pip", "wheel", *options], "what builds a wheel")
    return next(folder.glob("kubelab-*.whl"))


@pytest.fixture
def refusing_proxy(monkeypatch):
    """An HTTP proxy that the environment names, and that refuses and lists every request."""
    from tests.support.proxy import run_refusing_proxy

    with run_refusing_proxy(monkeypatch) as proxy:
        yield proxy


def program(name: str, remedy: str) -> str:
    """Return the path of a program, or skip the test with instructions for installing it."""
    path = shutil.which(name)
    if path is None:
        pytest.skip(f"no {name} on this machine: {remedy}")
    return path
