"""`blpop` and `brpop` wait in simulated time."""

import pytest

from kubelab import Cluster
from tests.node.programs.apps.conftest import Lab

pytestmark = pytest.mark.slow

WORKER = """
import redis, time
queue = redis.Redis("redis", decode_responses=True)
while True:
    try:
        print(*queue.blpop(["urgent", "jobs"]))
    except redis.ConnectionError:
        print("disconnected")
        time.sleep(3)
"""


@pytest.fixture(scope="module")
def deployed(started, tmp_path_factory):
    lab = Lab(started.fork(), tmp_path_factory.mktemp("queue"))
    lab.c.kubectl("create deployment redis --image=redis")
    lab.c.kubectl("expose deployment redis --port=6379")
    lab.c.settle()
    lab.run("a", WORKER)
    lab.run("b", WORKER)
    return lab


@pytest.fixture
def lab(deployed):
    return deployed.fork()


def push(lab, jobs):
    lab.c.kubectl(f"exec deploy/redis -- redis-cli rpush jobs {jobs}")
    lab.c.run(0.2)


def test_workers_take_turns_and_get_each_job_once(lab):
    for job in "1234":
        push(lab, job)
    assert [lab.logs(name).split()[1::2] for name in "ab"] == [["1", "3"], ["2", "4"]]
    push(lab, "5 6 7 8 9")
    assert sorted(f"{lab.logs('a')} {lab.logs('b')}".split()[1::2]) == list("123456789")


@pytest.mark.sweep
def test_a_worker_that_is_slowed_down_says_so_once(lab):
    lab.c.kubectl("delete pod b --grace-period=1")
    push(lab, "1 " * 100)
    assert "kubelab" not in lab.logs("a")
    push(lab, "1 " * 400)
    lab.c.run(3)
    assert lab.logs("a").count("kubelab: a loop of this app is slowed") == 1


def test_a_dead_worker_takes_no_job(lab):
    lab.c.kubectl("delete pod a --grace-period=1")
    push(lab, "1")
    assert lab.logs("b").strip() == "jobs 1"


def test_idle_workers_let_the_cluster_settle_and_keep_waiting(lab):
    before = lab.c.world.now
    lab.c.settle()
    assert lab.c.world.now - before < 5e9
    lab.c.run(400)
    push(lab, "1")
    assert (lab.logs("a") + lab.logs("b")).strip() == "jobs 1"


@pytest.mark.sweep
def test_workers_survive_a_new_server_and_a_saved_cluster(lab, tmp_path):
    lab.c.kubectl("delete pod -l app=redis")
    lab.c.run(10)
    assert "disconnected" in lab.logs("a")
    lab.c.save(tmp_path / "day.kubelab")
    lab.c = Cluster.open(tmp_path / "day.kubelab", allow_code=True)
    lab.c.run(10)
    push(lab, "1")
    assert (lab.logs("a") + lab.logs("b")).count("jobs 1") == 1


def test_results_timeouts_and_errors(lab):
    script = """
    import redis, time
    r = redis.Redis("redis", socket_timeout=23)
    r.rpush("list", 1, 2)
    r.set("text", 1)
    print(r.brpop("list"), r.blpop(("none", "list")), r.exists("list"))
    for key, timeout in [("x", 0.5), ("x", "22"), ("x", 0), ("x", -1), ("text", 1), ([], 1)]:
        start = time.time()
        try:
            result = r.brpop(key, timeout=timeout)
        except redis.RedisError as error:
            result = type(error).__name__
        print(result, round(time.time() - start, 1))
    """
    lab.run("once", script, spec={"restartPolicy": "Never"})
    lab.c.run(50)
    assert lab.logs("once").splitlines() == [
        "(b'list', b'2') (b'list', b'1') 0",
        *("None 0.5", "None 22.0", "TimeoutError 23.0"),
        *["ResponseError 0.0"] * 3,
    ]


def test_redis_cli_says_where_blocking_pops_work(lab):
    output = lab.c.terminal("kubectl exec deploy/redis -- redis-cli blpop jobs 1 || :")
    assert "only in Python apps" in output
