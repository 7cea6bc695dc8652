"""`kubectl -v=6` prints its requests in the format of kubectl 1.37."""

import re
import shlex

from kubelab.tools.kubectl.commands import execute
from kubelab.views.core.controls.journal import get_journal
from tests.support.boots import fork_settled
from tests.support.endings import enter
from tests.support.page import Page

LINE = re.compile(
    r'I\d{4} [\d:.]{15} +1 round_trippers.go:632] "Response" verb="(\w+)" '
    r'url="https://kubernetes.default.svc([^"?]*)[^"]*" status="([^"]*)" milliseconds=\d+'
)
PODS = "/api/v1/namespaces/default/pods"


def test_level_6_prints_each_request_and_changes_nothing_else():
    c, quiet = fork_settled(), fork_settled()
    _, output, errors = execute(c, shlex.split("run a --image=nginx -v=6"))
    assert execute(quiet, shlex.split("run a --image=nginx -v=5")) == (0, output, "")
    assert LINE.findall(errors) == [("POST", PODS, "201 Created")]
    assert len(c.trace) == len(quiet.trace)


def test_higher_levels_say_that_they_print_the_same():
    _, _, errors = execute(fork_settled(), shlex.split("-v 8 get pod a"))
    assert LINE.findall(errors) == [("GET", f"{PODS}/a", "404 Not Found")]
    assert "-v=8 prints the same as -v=6" in errors


def test_a_typed_watch_prints_both_of_its_requests():
    page = enter(Page(fork_settled().show()), "kubectl get pods -w -v=6")
    screen = get_journal(page.live.view.cluster).screen
    assert LINE.findall(screen) == [("GET", PODS, "200 OK")] * 2
