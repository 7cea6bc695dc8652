"""A load runs an app's code, and its sampled requests give the same results."""

import re

import pytest

from kubelab import views
from tests.addons.load.apps import measure
from tests.node.programs.apps.test_python_apps import flask_app

pytestmark = pytest.mark.slow

URL = "http://app:5000/"


def serve(lab, body, setup="", **container):
    lines = "".join(f"\n    {line}" for line in body.splitlines())
    view = f"@app.route('/', methods=['GET', 'POST'])\ndef index():{lines}"
    source = flask_app(f"import random, redis, threading\n{setup}\n{view}")
    lab.run("app", source.replace("app.run", "if __name__ == '__main__': app.run"), **container)


@pytest.fixture
def budget(monkeypatch):
    return lambda requests: monkeypatch.setattr("kubelab.addons.load.apps.BUDGET", requests)


@pytest.mark.sweep
def test_every_request_of_a_benchmark_reaches_redis(lab):
    lab.run("redis", port=6379, image="redis")
    serve(lab, "return str(redis.Redis(host='redis').incr('n', int(request.form.get('by', 1))))")
    report = lab.sh(f"ab -n 200 -c 5 {URL} 2>&1")
    assert re.search(r"Complete requests: +200\nFailed requests: +0", report)
    assert "kubelab:" not in report and lab.logs("app").count("GET / ") == 200
    lab.sh(f"hey -n 20 -c 20 -m POST -T application/x-www-form-urlencoded -d by=5 {URL}")
    assert lab.c.kubectl("exec redis -- redis-cli get n").strip() == "300"


def test_a_load_reaches_an_app_behind_another_server_and_can_be_replayed(lab):
    serve(lab, "hits.append(1)\ntime.sleep(0.3)\nreturn str(len(hits))", "hits = []")
    lab.c.add_image("front", {"ports": [80], "routes": [{"path": "/", "calls": [{"url": URL}]}]})
    lab.run("front", port=80)
    measure(lab.c, 2, 20, "http://front/")
    mark, twin = len(lab.c.trace), lab.fork()
    for each in (lab, twin):
        each.c.run(2)
        each.c.load.stop()
        each.c.run(3)
    stats = lab.c.load.stats()
    assert stats.to_records() == twin.c.load.stats().to_records()
    assert stats.sampled == 0 and stats.p50 == pytest.approx(0.3, rel=0.05)
    assert int(lab.get(URL).body) - 1 == stats.requests + len(lab.c.load.samples())
    lab.c.rewind(mark)
    lab.c.step(100)
    assert list(lab.c.trace[mark:]) == list(twin.c.trace[mark : mark + 100])


@pytest.mark.sweep
def test_errors_and_a_slow_tail_survive_sampling_which_is_disclosed(lab, budget):
    budget(800)
    body = (
        "if random.random() < 0.05: time.sleep(1)\nreturn '', 500 if random.random() < 0.2 else 200"
    )
    serve(lab, body)
    real, _, sampled = (measure(lab.c, seconds, 100, URL) for seconds in (7, 4, 20))
    assert real.sampled == 0 and sampled.sampled > 0.9 * sampled.requests
    for stats in (real, sampled):
        assert stats.error_rate == pytest.approx(0.2, rel=0.15)
        assert stats.p99 == pytest.approx(1, rel=0.05) and stats.p50 < 0.002
        assert all(5 < row["errors"] < 40 for row in stats.to_records())
    assert "were sampled" in repr(sampled) and "were sampled" not in repr(real)
    assert sum(row["sampled"] for row in sampled.to_records()) == sampled.sampled
    assert "were sampled" in views.load(lab.c).picture().svg()
    budget(10)
    assert "of 100 requests" in lab.sh(f"ab -n 100 {URL}")


@pytest.mark.sweep
def test_sampled_requests_retry_as_the_app_does(lab, budget):
    budget(100)
    lab.c.add_image("back", "ports: [80]\nerrorRate: 0.5")
    lab.run("back", port=80)
    serve(
        lab, "for _ in range(4):\n    if requests.get('http://back/').ok: return ''\nreturn '', 503"
    )
    measure(lab.c, 5, 200, URL)
    stats = measure(lab.c, 25, 200, URL)
    assert stats.error_rate == pytest.approx(1 / 16, rel=0.15)
    calls = sum(dict(second.edges)["default/app", "default/back"] for second in stats.history)
    assert calls / stats.requests == pytest.approx(1.875, rel=0.05)


def test_sampling_follows_a_change_in_the_app(lab, budget):
    budget(100)
    serve(lab, "return '', 503 if os.path.exists('/tmp/down') else 200")
    assert measure(lab.c, 5, 100, URL).errors == 0
    lab.c.kubectl("exec app -- touch /tmp/down")
    lab.c.run(8)
    assert measure(lab.c, 2, 100, URL).error_rate == 1


@pytest.mark.parametrize(
    ("options", "lock", "rps"),
    [
        ("", "threading.Lock()", 10),
        ("-w 2 --threads 2", "threading.Lock()", 40),
        ("-k gevent", "lock", 10),
    ],
)
def test_workers_and_locks_limit_throughput(lab, budget, options, lock, rps):
    command = ["gunicorn", "-b", ":5000", *options.split(), "app:app"]
    serve(
        lab, f"with {lock}: time.sleep(0.1)\nreturn ''", "lock = threading.Lock()", command=command
    )
    for requests in (100, 0):
        budget(requests)
        report = lab.sh(f"ab -n 80 -c 8 {URL}")
        assert float(re.search(r"per second: +(\S+)", report)[1]) == pytest.approx(rps, rel=0.15)


@pytest.mark.parametrize("requests", [1000, 50])
@pytest.mark.parametrize("store", ["[]", "collections.deque(maxlen=5)"])
def test_a_leak_under_load_ends_on_time_unless_it_is_bounded(lab, budget, store, requests):
    budget(requests)
    options = {"resources": {"limits": {"memory": "70Mi"}}, "spec": {"restartPolicy": "Never"}}
    setup = f"import collections\nkept = {store}"
    serve(lab, "kept.append('x' * 2**17)\nreturn ''", setup, **options)
    stats = measure(lab.c, 12, 30, URL)
    if store == "[]":
        assert lab.status("app")["state"]["terminated"]["reason"] == "OOMKilled"
        assert stats.requests - stats.errors == pytest.approx(30 * 8, rel=0.15)
    else:
        assert stats.errors == 0


def test_requests_in_flight_fail_when_the_app_is_killed(lab):
    serve(lab, "time.sleep(20)", command=["gunicorn", "-b", ":5000", "app:app"])
    measure(lab.c, 2, 5, URL, timeout=60)
    lab.c.load.stop()
    lab.c.kubectl("delete pod app --grace-period=1")
    lab.c.run(5)
    assert [failure.error for failure in lab.c.load.stats().failures] == ["reset"]
    assert not lab.c.world.continuous
