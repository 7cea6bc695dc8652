"""An app's memory and CPU time reach the metrics, the OOM killer and eviction."""

import tracemalloc

import pytest

pytestmark = pytest.mark.slow

ONCE = {"restartPolicy": "Never"}
LEAK = "import os, time\nhog = []\nwhile True:\n hog.append({})\n print('more')\n time.sleep(1)"


def limit(memory):
    return {"resources": {"limits": {"memory": memory}}}


def top(lab, name="app"):
    cpu, memory = lab.c.kubectl(f"top pod {name} --no-headers").split()[1:]
    return int(cpu[:-1]), int(memory[:-2])


def get_reason(lab, name="app"):
    return lab.status(name)["state"]["terminated"]["reason"]


@pytest.mark.parametrize(
    "mebibyte",
    [
        "' ' * 1024 * 1024",
        "bytearray(2**20)",
        "os.urandom(2**20)",
        "[0] * 2**17",
        "list(range(26_200))",
    ],
)
def test_a_leak_is_killed_at_the_limit(lab, mebibyte):
    lab.run("app", LEAK.format(mebibyte), spec=ONCE, **limit("60Mi"))
    lab.c.run(20)
    assert get_reason(lab) == "OOMKilled"
    assert lab.logs("app").count("more") in (19, 20)


@pytest.mark.parametrize(
    "source",
    [
        "x = 'x' * 2**29",
        "x = [bytearray(2**20) for _ in range(300)]",
        "x = []\nwhile True: x.append(' ' * 10**6)",
        "def f():\n x = {}\n for n in range(3000): x[n] = str(n).ljust(10**5)\nf()",
    ],
)
def test_a_leak_without_waits_is_killed_before_it_fills_the_host(lab, source):
    tracemalloc.start()
    try:
        lab.run("app", source, spec=ONCE, **limit("60Mi"))
        assert tracemalloc.get_traced_memory()[1] < 80 << 20
    finally:
        tracemalloc.stop()
    assert get_reason(lab) == "OOMKilled"


def test_apps_without_limits_share_a_bound(lab, monkeypatch):
    monkeypatch.setattr("kubelab.node.programs.pyapp.memory_limits.MAX_HELD_BYTES", 30 << 20)
    lab.run(
        "app",
        "import time\ndef f():\n x = b'x' * 20 * 2**20\n time.sleep(50)\nf()\ntime.sleep(999)",
    )
    lab.run("second", image="app:1", spec=ONCE)
    assert "at most 30Mi together" in lab.logs("second")
    lab.c.run(20)
    assert top(lab)[1] == 60
    lab.c.run(45)
    assert top(lab)[1] == 40


def test_a_killed_app_frees_the_host_and_its_past_can_still_continue(lab):
    lab.run("app", LEAK.format("[' ' * 2**20, bytearray(2**20)]"), spec=ONCE, **limit("80Mi"))
    tracemalloc.start()
    try:
        lab.c.run(10)
        past = lab.fork()
        lab.c.run(10)
        assert get_reason(lab) == "OOMKilled" and tracemalloc.get_traced_memory()[0] < 8 << 20
    finally:
        tracemalloc.stop()
    past.c.run(10)
    assert past.status("app") == lab.status("app") and past.logs("app") == lab.logs("app")


def test_growing_memory_leads_to_eviction(lab):
    lab.c.add_image("hog", "memoryPerSecond: 400Mi")
    lab.run("hog")
    lab.run("tail", image="busybox", command=["tail", "/dev/zero"], spec=ONCE, **limit("1Gi"))
    lab.c.run(60)
    assert get_reason(lab, "tail") == "OOMKilled"
    assert lab.c.get("pod", "hog")["status"]["reason"] == "Evicted"


@pytest.mark.parametrize(
    ("source", "millicores"),
    [
        ("while True: pass", 1000),
        ("import math\nwhile True: math.factorial(500)", 1000),
        ("def f(n): return n < 2 or f(n - 1) + f(n - 2)\nwhile True: f(10)", 1000),
        ("end = time.time() + 600\nwhile time.time() < end: pass", 1000),
        (
            "while True:\n t = time.time()\n while time.time() - t < 0.3: pass\n time.sleep(0.7)",
            300,
        ),
        ("while True:\n sum(range(10**6))\n time.sleep(0.975)", 25),
    ],
)
def test_burning_cpu_shows_in_top(lab, source, millicores):
    lab.run("app", f"import time\n{source}")
    lab.c.run(30)
    assert top(lab)[0] == pytest.approx(millicores, rel=0.1)
    assert lab.status("app")["restartCount"] == 0


def test_a_busy_thread_stops_when_it_is_told_to(lab):
    source = """
        import threading, time
        stop = threading.Event()
        def burn():
            while not stop.is_set():
                pass
        threading.Thread(target=burn).start()
        time.sleep(40)
        stop.set()
        threading.Event().wait()
    """
    lab.run("app", source, resources={"limits": {"cpu": "300m"}})
    lab.c.run(25)
    assert top(lab)[0] == 300
    lab.c.run(40)
    assert top(lab)[0] == 1
