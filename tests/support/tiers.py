"""Define the default tier: a fixed set of tests that needs only the `test` extra.

`--tier=default` runs these tests, and `--tier=rest` runs the others, except for the long
variations in `--tier=sweep` (see `samples.py`). `test_tiers.py` checks that the default tier
touches every package, view, lesson and lab. Paths are relative to `tests`.
"""

from __future__ import annotations

from fnmatch import fnmatchcase

from tests.support import samples

# The tier includes the tests in these files, unless they have one of the markers below.
FILES = """
addons/ingress/test_routes.py
api/*
cluster/saving/test_file.py
compat/*
control_plane/apiserver/*
control_plane/controllers/*
control_plane/etcd/*
control_plane/scheduler/*
explain/test_decisions.py
explain/test_endings.py
learn/packs/test_checks.py
learn/packs/test_lesson_choice.py
learn/packs/test_reading.py
learn/test_report.py
learn/test_session.py
learn/whatif/test_format.py
network/dns/*
network/test_node_commands.py
network/test_packet.py
network/test_policy.py
node/kubeadm/test_setup.py
node/kubelet/*
node/programs/apps/test_descriptions.py
node/programs/test_programs.py
node/programs/test_shell.py
node/proxy/*
node/runtime/test_service.py
project/public_api/test_declared.py
project/public_api/test_docstrings.py
project/test_docs.py
project/test_installed.py
project/test_notebooks.py
sim/test_history.py
sim/test_kernel.py
sim/test_trace.py
sim/test_values.py
stories/test_deployment.py
tools/etcdctl/test_hosts.py
tools/imported/test_files.py
tools/imported/test_state.py
tools/kubectl/test_explain.py
tools/kubectl/test_help.py
tools/kubectl/test_pieces.py
tools/kubeconfig/test_writing.py
tools/oncall/test_why.py
tools/standins/test_docker.py
tools/terminal/test_session.py
views/test_dns.py
views/test_etcd.py
views/test_frames.py
views/test_picture.py
views/test_scheduler.py
views/test_view.py
""".split()  # noqa: SIM905
EXCLUDED_MARKERS = {"browser", "native", "pyodide", "skipif", "slow", "sweep"}
# It also includes the tests whose names match these patterns, whatever their markers are.
TESTS = {
    "explain/laws/test_laws.py": "test_a_quick_sample*",
    "compat/test_grading_files.py": "*",
    # The stories of the lessons on the scheduler and on DNS.
    "explain/test_menu.py": "*[[][sd]*/*",
    "explain/test_told.py": "*[[]deployment*",
    "learn/core/test_lessons.py": "test_the_*",
    "learn/diy/test_finale.py": "test_a_single_reference_solution*",
    "learn/test_lesson_folders.py": "test_a_mistake_*",
    "learn/test_experiments.py": "*",
    "learn/test_exercises.py": "test_every_solution_passes?0[345].2-*",
    "learn/test_moments.py": "test_the_answer_is_read_from_the_trace?*.a]",
    "learn/whatif/test_questions.py": "test_the_menu_*",
    "project/public_api/test_declared.py": "*",
    "project/site/test_lab.py": "test_a_link_from_*",
    "tools/serve/test_access.py": "*",
    "cli/test_demo.py": "*",
    "project/test_lazy_loading.py": "*",
    "project/test_notebooks.py": "*1-tour*",
    "project/test_tiers.py": "*",
}
# These fixtures need a program that pip does not install, or a download.
EXTERNAL_FIXTURES = {"chromium", "fetched", "node", "npm"}


def has_default_tests(file: str) -> bool:
    return any(fnmatchcase(file, pattern) for pattern in (*FILES, *TESTS))


def is_default(item) -> bool:
    file = item.nodeid.partition("::")[0].removeprefix("tests/")
    if EXTERNAL_FIXTURES.intersection(getattr(item, "fixturenames", ())):
        return False
    if fnmatchcase(item.name, TESTS.get(file, "")):
        return True
    markers = {marker.name for marker in item.iter_markers()}
    return not markers & EXCLUDED_MARKERS and any(fnmatchcase(file, each) for each in FILES)


def split(items) -> dict[str, set]:
    """Return the tests of each tier."""
    default = {item for item in items if is_default(item)}
    others = [item for item in items if item not in default]
    sweep = samples.find_left_out(others)
    return {"default": default, "rest": set(others) - sweep, "sweep": sweep}
