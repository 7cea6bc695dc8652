"""nginx shares the requests to an `upstream` among its servers."""

from collections import Counter

import pytest

from kubelab import Cluster, views
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

# What nginx 1.22.1 answered with max_fails=0. The servers x and y refuse, and a dash is a 502.
ORDERS = {
    "a weight=3;b;c weight=2": "acabcaac",
    "x;y;a backup;b backup weight=2": "babbabba",
    "a down;b;c": "bcbcbcbc",
    "a;b backup": "aaaaaaaa",
    "x;a;b": "abababab",
    "a weight=2;x weight=3;b": "aabaaaba",
    "a;b;c": "abcabcab",
    "x;y": "--------",
    "a down;b down": "--------",
    "a down;b backup": "bbbbbbbb",
}


@pytest.fixture(scope="module")
def original():
    c = Cluster(nodes=1)
    for name in "abc":
        c.kubectl(f"run {name} --image=hashicorp/http-echo -- -text={name}")
        c.kubectl(f"expose pod {name} --port=80 --target-port=5678")
    for name in "xy":
        c.kubectl(f"create service clusterip {name} --tcp=80")
    c.settle()
    return c


def start(original, servers, method=""):
    c = original.fork()
    pool = method + "".join(f"server {one};" for one in servers.split(";"))
    text = f"upstream pool {{ {pool} }} server {{ location / {{ proxy_pass http://pool; }} }}"
    script = f'echo "{text}" > /etc/nginx/conf.d/default.conf; exec nginx -g "daemon off;"'
    c.kubectl(f"run front --image=nginx --command -- sh -c '{script}'")
    c.kubectl("expose pod front --port=80")
    c.run(8)
    return c


def call(c, count):
    responses = [c.curl("a", "http://front/") for _ in range(count)]
    return "".join("-" if one.status == 502 else one.body.strip() for one in responses)


@pytest.mark.parametrize("servers", mark_others(list(ORDERS), "sweep", keep=3))
def test_the_order_is_that_of_a_real_nginx(original, servers):
    c = start(original, servers)
    assert call(c, 8) == ORDERS[servers]
    assert "kubelab:" not in c.kubectl("logs front")


@pytest.mark.parametrize(
    "servers", mark_others(["a weight=3;x;b", "a;b backup", "x;b backup", "x;y"], "sweep", keep=1)
)
def test_a_load_fares_like_single_requests(original, servers):
    c = start(original, servers)
    expected = call(c.fork(), 8)
    c.load.start("http://front/", rps=100)
    c.run(10)
    (load,) = c.world.components["load"].loads.values()
    edges = sum((Counter(dict(one.edges)) for one in load.recorder.seconds), Counter())
    total = sum(count for (_, pod), count in edges.items() if pod == "default/front")
    for name in "ab":
        share = edges.get(("default/front", f"default/{name}"), 0) / total
        assert share == pytest.approx(expected.count(name) / 8, abs=0.1)


@pytest.mark.sweep
def test_the_turn_survives_a_fork_and_a_file_without_one_of_the_services(original, tmp_path):
    c = start(original, "a;b weight=2;c")
    call(c, 1)
    c.kubectl("delete service c")
    c.run(40)
    c.save(tmp_path / "day.kubelab")
    copies = c.fork(), Cluster.open(tmp_path / "day.kubelab")
    expected = call(c, 6)
    assert set(expected) == {"a", "b"} and expected[0] == "a"
    assert [call(one, 6) for one in copies] == [expected] * 2


@pytest.mark.sweep
def test_a_request_that_needs_a_second_server_can_be_shown(original):
    c = start(original, "x;b")
    assert call(c, 1) == "b"
    assert "200" in views.traffic(c).end().told


def test_another_method_uses_the_first_server_and_says_so(original):
    c = start(original, "a;b", "ip_hash;")
    assert call(c, 3) == "aaa" and "only the first server" in c.kubectl("logs front")


@pytest.mark.parametrize(
    ("servers", "line"),
    [
        ("a weight=0;b", 'would not start: invalid parameter "weight=0"'),
        ("a;unix:/run/b", 'kubelab: "unix:/run/b" in'),
        ("a;nothing", 'host not found in upstream "nothing"'),
        ("a max_fails=3;b", 'kubelab: "max_fails=3" in'),
    ],
)
def test_a_mistake_or_an_ignored_parameter_is_logged(original, servers, line):
    assert line in start(original, servers).kubectl("logs front")


@pytest.mark.parametrize(
    ("servers", "order"),
    mark_others(
        [("a weight=x;b weight=0", "ab"), ("a server b", "aa"), ("a;unix:/b", "aa"), ("a;", "aa")],
        "sweep",
        keep=1,
    ),
)
def test_a_block_with_which_earlier_releases_started_still_serves(original, servers, order):
    assert call(start(original, servers), 2) == order


def test_an_upstream_without_servers_stops_nginx(original):
    c = original.fork()
    text = "upstream pool { keepalive 2; } server { location / { proxy_pass http://pool; } }"
    script = f'echo "{text}" > /etc/nginx/conf.d/default.conf; exec nginx -g "daemon off;"'
    c.kubectl(f"run front --image=nginx --command -- sh -c '{script}'")
    c.run(8)
    assert "[emerg]" in c.kubectl("logs front")
