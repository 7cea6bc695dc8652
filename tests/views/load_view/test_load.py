"""The load view, and the traffic of a load on the architecture map."""

import json

import pytest

from kubelab import Cluster, views
from kubelab.views.core.arguments import Misuse
from tests.addons.load.apps import URL, pods, web
from tests.views.truth import Audit


@pytest.fixture(scope="module")
def quiet():
    return web(cost="20ms", limit="500m", request="500m")


@pytest.fixture(scope="module")
def spike(quiet):
    """A spike overloads one pod until the HPA catches up. Then a rollout follows."""
    c = quiet.fork()
    c.kubectl("autoscale deployment web --cpu=50% --min=1 --max=4")
    c.load.start(URL, 8, timeout=2)
    c.run(20)
    c.load.set_rate(45)
    c.run(80)
    c.kubectl("rollout restart deployment web")
    c.run(20)
    return c


def pieces(view, prefix):
    return [piece for piece in view.picture().pieces if piece.key.startswith(prefix)]


@pytest.mark.sweep
@pytest.mark.slow
def test_every_number_comes_from_the_trace(spike, quiet):
    audit = Audit()
    audit.check(views.load(spike.fork()), since=len(quiet.trace))
    audit.check(views.load(spike.fork(), hpa=False), since=len(quiet.trace))
    audit.assert_true(claimed={"begin", "tick", "failed", "sync"})


def test_the_charts_agree_with_the_statistics(spike):
    frame, stats = views.load(spike).frame, spike.load.stats()
    assert sum(column["requests"] for column in frame["columns"]) == stats.requests
    assert sum(column["errors"] for column in frame["columns"]) == stats.errors > 0
    assert (frame["columns"][0]["pods"], frame["columns"][-1]["pods"]) == (1, 4)
    assert {"rate", "HPA", "rollout"} <= {marker["label"] for marker in frame["markers"]}
    assert len(views.load(spike, last=30).frame["columns"]) == 30
    json.dumps(frame)


def test_the_past_shows_only_what_had_happened(spike, check_picture):
    view = views.load(spike.fork(), hpa=False)
    view.jump(next(m["event"] for m in view.frame["markers"] if m["label"] == "HPA"))
    assert {column["pods"] for column in view.frame["columns"]} == {1}
    check_picture(view)


def test_clicking_an_error_explains_it(spike):
    view = views.load(spike.fork())
    bar = pieces(view, "errors/")[0]
    rows = dict(view.select(bar.kind, bar.name).state()["head"]["selected"]["rows"])
    assert rows["the client saw"] == "timeout after 2.0 s" and "is overloaded" in rows["because"]
    assert any(text.startswith("KUBE-SVC") for text in rows.values())


@pytest.mark.slow
def test_the_slider_changes_the_rate_now_or_in_a_what_if(spike):
    c = spike.fork()
    view = views.load(c)
    assert view.use("rps", "20") is view
    assert c.load.stats(last=8).rps == pytest.approx(20, rel=0.25)
    twin = view.back(3).use("rps", "0")
    assert twin.cluster is not c and twin.cluster.load.stats(last=5).requests == 0
    assert "20 requests per second" in repr(c.load)
    for value in ("fast", "-1", "1e9", "nan"):
        with pytest.raises(Misuse, match="rps must be a number from 0 to 10000"):
            view.now().use("rps", value)


@pytest.mark.slow
def test_a_view_without_a_load_offers_to_start_one_and_steps_through_time(quiet):
    c = quiet.fork()
    view = views.load(c)
    assert "No load is running" in repr(view)
    view.use("start")
    assert c.load.stats().url == URL
    view.use("rps", "5").run(20).step()
    before = c.now
    assert (view.step(2).cluster.now - before).total_seconds() == pytest.approx(10)
    with pytest.raises(Misuse, match="there is no load named 'x'; the loads are default"):
        views.load(c, "x")


@pytest.mark.slow
def test_traffic_flows_on_the_architecture_map(spike):
    c = spike.fork()
    flows = pieces(views.architecture(c), "flow/default/")
    assert {piece.facts[1]["value"] for piece in flows} == set(pods(c))
    assert {piece.state for piece in flows} == {"ready"}
    c.load.set_rate(500)
    c.run(5)
    assert "failed" in {piece.state for piece in pieces(views.architecture(c), "flow/")}
    c.load.stop()
    c.run(10)
    assert pieces(views.architecture(c), "flow/") == []


@pytest.mark.slow
def test_a_node_failure_is_named_and_sample_requests_are_not_called_curl(quiet):
    c = quiet.fork()
    node = c.list("Pod", "default")[0]["spec"]["nodeName"]
    c.load.start(URL, 5, timeout=2)
    c.run(15)
    c.faults.stop_node(node)
    c.run(60)
    view = views.load(c)
    tones = {marker["text"]: marker["actor"] for marker in view.frame["markers"]}
    assert tones[f"{node} off"] == tones["NotReady"] == "alarm"
    assert any(f"{node} off" in piece.body for piece in pieces(view, "marker/"))
    assert "answered requests only" in pieces(view, "note/latency")[0].body
    events = (c.trace[index] for index in range(len(quiet.trace), len(c.trace)))
    sentences = [c.tell(event) for event in events if event.detail.get("program")]
    assert any("sends a sample request" in sentence for sentence in sentences)
    assert any("sample request fails" in sentence for sentence in sentences)
    assert [sentence for sentence in sentences if "curl" in sentence] == []


def test_a_label_does_not_hide_the_next_marker(spike):
    view = views.load(spike, hpa=False)
    markers = view.frame["markers"]
    rate = [marker for marker in markers if marker["label"] == "rate"][-1]
    hpa = next(marker for marker in markers if marker["label"] == "HPA")
    # Three seconds leave room for both markers, but not for a label between them.
    frame = {**view.frame, "markers": [rate, {**hpa, "time": rate["time"] + 3}]}
    picture = view.kind.draw(frame, 800)
    first, second = (picture.piece(f"marker/{marker['event']}") for marker in (rate, hpa))
    assert ">rate<" in first.body and ">HPA<" in second.body
    assert first.x + first.w <= second.x


@pytest.mark.slow
def test_an_outage_of_several_nodes_is_labeled_even_with_little_room(quiet):
    c = quiet.fork()
    c.load.start(URL, 5)
    c.run(5)
    c.faults.stop_node("node-2")
    c.faults.stop_node("node-3")
    c.run(60)
    view = views.load(c)
    bodies = "".join(piece.body for piece in pieces(view, "marker/"))
    assert ">2 nodes off<" in bodies and ">marked NotReady<" in bodies
    fault, lost = ({m["label"]: m for m in view.frame["markers"]}[k] for k in ("fault", "NotReady"))
    neighbors = [{**lost, "event": 7 + gap, "time": fault["time"] + gap} for gap in (-5, 7)]
    frame = {**view.frame, "markers": [fault, *neighbors]}
    assert ">2 off<" in view.kind.draw(frame, 800).piece(f"marker/{fault['event']}").body


def test_stopping_a_load_does_not_empty_the_pool(quiet):
    c = quiet.fork()
    c.load.start(URL, 50)
    c.run(5.5)
    c.load.stop()
    c.run(10)
    columns = views.load(c).frame["columns"]
    assert {column["pods"] for column in columns} == {1}
    assert columns[6]["cpu"] == pytest.approx(0.5, abs=0.05)


@pytest.mark.slow
def test_the_time_axis_of_an_opened_cluster_starts_over_like_the_clock(quiet, tmp_path):
    c = quiet.fork()
    c.load.start(URL, 5)
    c.run(30)
    c = Cluster.open(c.save(tmp_path / "day.kubelab").path)
    c.run(10.5)
    frame = views.load(c).frame
    times = frame["start"], frame["markers"][0]["time"], frame["columns"][-1]["to"]
    assert times == pytest.approx((0, 0, 10), abs=0.5)


def test_the_text_alternative_dates_the_last_second_of_a_stopped_load(quiet):
    c = quiet.fork()
    c.load.start(URL, 5)
    c.run(5)
    c.load.stop()
    c.run(120)
    words = views.load(c).state()["words"]
    assert f"In the second up to {words.tables[0].rows[-1][0]}, " in words.alt


@pytest.mark.slow
def test_a_stopped_load_says_when_its_results_end_and_marks_no_later_event(quiet):
    c = quiet.fork()
    c.load.start(URL, 5)
    c.run(5)
    assert not any("results end" in p.body for p in pieces(views.load(c), "note/"))
    c.load.stop()
    c.run(120)
    c.faults.stop_node("node-1")
    c.run(1)
    view = views.load(c)
    assert any("results end" in p.body for p in pieces(view, "note/"))
    assert "set_rate(0)" in pieces(view, "note/latency")[0].body
    assert " at 0:" in pieces(view, "value/pods")[0].body
    assert "none after 0:" in pieces(view, "value/requests")[0].body
    assert {marker["label"] for marker in view.frame["markers"]} == {"rate"}


def test_the_table_of_events_prefers_decisions_to_endpoint_updates(spike):
    view = views.load(spike.fork())
    rows = view.state()["words"].tables[-1].rows
    decisions = [m["sentence"] for m in view.frame["markers"] if m["label"] in ("rate", "HPA")]
    assert set(decisions) <= {sentence for _, sentence in rows}


@pytest.mark.slow
@pytest.mark.parametrize("later", [50, 10])
def test_a_scale_up_from_an_earlier_recommendation_names_that_cause(later):
    """The first step is limited to 4 replicas, and the second follows although usage has fallen."""
    c = Cluster(nodes=2)
    c.kubectl("create deployment web --image=nginx")
    c.kubectl("set resources deployment web --requests=cpu=100m")
    c.settle()
    c.kubectl("annotate pod -l app=web kubelab.io/usage-cpu=300m")
    c.kubectl("autoscale deployment web --cpu=50% --max=10")
    assert c.run_until("deployment/web jsonpath={.status.readyReplicas}=4")
    c.kubectl(f"annotate pod -l app=web kubelab.io/usage-cpu={later}m --overwrite")
    c.run(60)
    (resize,) = [event for event in c.trace if event.detail.get("act") == "resize to 6"]
    assert c.tell(resize).endswith(
        "from 4 to 6 because its stabilization window holds a higher recommendation."
    )


def test_the_marker_of_an_exit_after_a_response_mentions_the_exit(quiet):
    c = quiet.fork()
    c.load.start(URL, 1)
    c.kubectl(f"run check --image=busybox --restart=Never -- wget -qO- {URL}")
    c.run(10)
    (marker,) = [one for one in views.load(c).frame["markers"] if one["label"] == "exit"]
    assert "exits with code 0" in marker["sentence"]


def test_the_table_of_events_counts_those_that_it_leaves_out(spike):
    view = views.load(spike)
    *listed, last = view.state()["words"].tables[-1].rows
    assert last == ("", f"and {len(view.frame['markers']) - len(listed)} other events")


def test_start_without_a_url_asks_for_one():
    c = Cluster(nodes=1)
    with pytest.raises(Misuse, match="Enter a URL first"):
        views.load(c).use("start")
    assert not c.load.names
