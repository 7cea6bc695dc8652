"""Views may read events, but only `explain` decides why something failed or won."""

import re

from tests.support.tidy import ROOT

VIEWS = ROOT / "kubelab/views"
SOURCES = {path.relative_to(VIEWS).as_posix(): path.read_text() for path in VIEWS.rglob("*.py")}
# What each caller of `hides_drawings` leaves out in a task. A new cause belongs in `explain`.
HIDERS = {
    "api_server_view/choice.py": "the requests of controllers and apps",
    "api_server_view/frame.py": "the object that has refused a request",
    "architecture_view/facts/node_groups.py": "why a node stays, or none is added",
    "architecture_view/facts/static_pods.py": "the manifests, and an expired certificate",
    "controllers_view/cast.py": "what a row waits for",
    "core/controls/dispatch.py": "previews",
    "core/inspection/credits.py": "the authors of the setup",
    "core/stepping/tour.py": "tours",
    "dns_view/lookup_frame.py": "the Corefile's lines, and the errors that name a plugin",
    "etcd_view/heartbeats.py": "a node whose heartbeats have stopped",
    "etcd_view/summaries.py": "the values in a ConfigMap",
    "scheduler_view/decided.py": "the order of the pod's rules",
    "scheduler_view/nodes.py": "the names of the pod's peers",
    "scheduler_view/surprises.py": "the line about what did not count",
    "traffic_view/rule_chapters.py": "the steps in which rules are written",
    "traffic_view/view.py": "the mark that CoreDNS is down",
}


def find_files(pattern):
    return {name for name, source in SOURCES.items() if re.search(pattern, source)}


def test_no_view_asks_the_schedulers_plugins_for_a_cause():
    assert not find_files(r"whatif\.factors|whatif import [^\n]*\bfactors\b")


def test_one_function_reads_whether_causes_are_hidden():
    assert find_files(r"\bhides_causes\b") == {"core/spoilers.py"}


def test_the_callers_that_hide_drawings_are_listed():
    assert find_files(r"\bhides_drawings\b") - {"core/spoilers.py"} == set(HIDERS)
