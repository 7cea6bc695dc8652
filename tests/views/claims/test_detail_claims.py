"""The details of the views agree with the cluster."""

import pytest

from kubelab import Cluster, views
from kubelab.explain.records.writers import get_author
from kubelab.views.core.frames.headline import Headline
from kubelab.views.core.inspection.causes import split_sentence
from tests.addons.load.apps import URL, web
from tests.views.truth import frames


@pytest.fixture(scope="module")
def alpine():
    c = Cluster(nodes=2)
    c.settle()
    c.kubectl("run web --image=nginx --port=80 --expose")
    c.kubectl("run client --image=alpine -- sleep 9999")
    c.run(12)
    return c


def look_up(c):
    first = len(c.trace)
    c.kubectl("exec client -- sh -c 'wget -qO- http://web || true'")
    c.run(6)
    events = [c.trace[index] for index in range(first, len(c.trace))]
    return " ".join(c.tell(event) for event in events if event.target.startswith("resolver/"))


def test_an_alpine_lookup_shows_the_pods_own_file_and_no_late_response(alpine):
    c = alpine.fork()
    sentences = look_up(c)
    assert "resolves web" in sentences and "too late" not in sentences
    file = str(c.kubectl("exec client -- cat /etc/resolv.conf"))
    assert views.dns(c, "web", pod="client").frame["file"] == file.splitlines()


def test_an_alpine_lookup_without_a_server_waits_for_no_other_query(alpine):
    c = alpine.fork()
    c.kubectl("scale deployment coredns -n kube-system --replicas=0")
    c.run(10)
    sentences = look_up(c)
    assert "no DNS server is listening" in sentences
    assert "other query" not in sentences and "too late" not in sentences


@pytest.mark.slow
def test_a_label_with_dots_stays_whole_in_the_diff(alpine):
    c = alpine.fork()
    c.kubectl("label pod web a.io/tier=x")
    assert "+     a.io/tier: x" in views.etcd(c).picture().svg()


@pytest.mark.slow
def test_the_load_view_lists_the_current_failure_first():
    c = web()
    c.load.start(URL, 10, timeout=1)
    c.kubectl("patch service web --type=json -p "
              """'[{"op":"replace","path":"/spec/ports/0/targetPort","value":9}]'""")  # fmt: skip
    c.run(30)
    earlier = views.load(c).frame["failures"][0]["reason"]
    c.kubectl("delete service web")
    c.run(5)
    view = views.load(c)
    reasons = [row["reason"] for row in view.frame["failures"]]
    assert reasons.index(earlier) > 0
    assert "median latency" not in view.picture().svg()


def test_a_query_that_a_partition_lost_is_not_still_awaited(alpine):
    c = alpine.fork()
    c.kubectl("run other --image=busybox -- sleep 9999")
    c.run(10)
    c.faults.stop("coredns")
    c.faults.partition([c.get("pod/other")["spec"]["nodeName"]])
    bodies = []
    for _ in range(4):
        c.dns.resolve("web", pod="other")
        bodies.append(views.dns(c, "web", pod="other").picture().piece("response").body)
    assert all("reach" in body for body in bodies)


def is_taking(frame):
    return frame["decided"] and frame["step"][0] == "take"


def test_no_node_is_called_checked_before_a_filter_has_run(alpine):
    view = views.scheduler(alpine.fork(), "client")
    alts = [view.state()["words"].alt for _ in frames(view) if is_taking(view.frame)]
    assert alts and all("no filter has run" in alt for alt in alts)


def test_a_write_that_a_later_message_commits_keeps_its_writer(alpine):
    detail = {"method": "put", "client": "you/etcd", "author": "you/etcd"}
    event = alpine.trace[0]._replace(verb="apply", target="etcd-3", cause=None, detail=detail)
    assert get_author(event) == "you"


def test_a_retry_does_not_take_the_server_for_the_name(alpine):
    c = alpine.fork()
    c.faults.stop("coredns")
    assert "sends the query again to all servers" in look_up(c)


@pytest.mark.slow
def test_the_load_view_dates_a_failure_that_has_stopped():
    c = web()
    c.load.start(URL, 20, timeout=1)
    c.kubectl("scale deployment web --replicas=0")
    c.run(10)
    assert views.load(c).frame["failures"][0]["ended"] is None
    c.kubectl("scale deployment web --replicas=1")
    c.run(20)
    view = views.load(c)
    last = max(column["to"] for column in view.frame["columns"] if column["errors"])
    assert max(row["ended"] for row in view.frame["failures"]) == last
    labels = [piece.label for piece in view.picture().pieces if piece.key.startswith("failure/")]
    assert labels and all("last seen at 0:" in label for label in labels)
    for seconds, state in ((0, "failed"), (30, "")):
        pieces = view.run(seconds).picture().pieces
        assert [piece.state for piece in pieces if piece.key.startswith("failure/")] == [state]


def test_side_by_side_numbers_a_stopped_replica():
    c = Cluster(nodes=1, controller_managers=2)
    c.settle()
    fork = c.fork()
    fork.faults.stop("controller-manager")
    fork.faults.stop("scheduler")
    why = views.side_by_side(c, fork).state()["words"].why
    assert why == "controller-manager-1: running → stopped. scheduler: running → stopped."


@pytest.mark.slow
def test_the_owners_view_says_what_is_owned(alpine):
    c = alpine.fork()
    c.kubectl("expose pod web --name=other --port=80")
    c.run(1)
    view = views.owners(c, by="message").replay()
    reasons = [view.step().state()["words"].why for _ in range(3)]
    assert "The new EndpointSlice is owned by Service other." in reasons


@pytest.mark.parametrize(
    ("first", "second"),
    [
        ("No kubelet has pod big,", "because no node fits it."),
        ("The pod waits", "because no node fits it."),
        ("The API server receives a request over the network:", "GET /healthz."),
        ("The sandbox has stopped;", "the pod is Running."),
        ("You run “echo a: b”.", ""),
    ],
)
def test_a_sentence_on_two_lines_stays_one_sentence(first, second):
    text = f"{first} {second}".strip()
    headline = Headline.from_parts(split_sentence(text))
    assert ["".join(one for one, _ in line) for line in headline.to_spans()] == [first, second]
    assert headline.add("Press Step.").to_sentence()["text"] == f"{text} Press Step."
    assert headline.to_sentence()["what"] == f"{first.rstrip(',:;.')}."


def test_the_lines_of_a_script_are_told_as_separate_commands():
    c = Cluster(nodes=1)
    c.shell("node-1", "\ncd /tmp &&\n  echo a\necho b\n")
    event = next(one for one in reversed(c.trace) if one.verb == "shell")
    assert c.tell(event) == "You run `cd /tmp && echo a; echo b` on node-1."
