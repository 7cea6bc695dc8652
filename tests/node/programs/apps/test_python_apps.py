"""Python apps fork, rewind, wait and fail like any other part of the simulation."""

import sys

import pytest

from kubelab import KubectlError
from kubelab.learn.packs import packs
from kubelab.learn.packs.loading.source import PackError
from tests.node.programs.apps.conftest import Lab, new_cluster

pytestmark = pytest.mark.slow

pytest.importorskip("flask")

HEAD = "import os, time, requests\nfrom flask import Flask, request\napp = Flask(__name__)\n"
TAIL = "\napp.run(host='0.0.0.0')\n"
STATEFUL = """
import collections, functools, random, uuid

class Cart:
    created = 0
    def __init__(self):
        Cart.created += 1
        self.items = collections.defaultdict(list)

def counter():
    count = 0
    def increment():
        nonlocal count
        count += 1
        return count
    return increment

@functools.lru_cache
def first_seen(name):
    return Cart.created

cart, increment = Cart(), counter()
alias = cart.items
app.hits = 0

@app.route("/add/<name>")
def add(name):
    import lazy
    lazy.names.add(name)
    cart.items["all"].append(name)
    app.hits += 1
    Cart()
    return f"{alias['all']} {increment()} {app.hits} {first_seen(name)} {sorted(lazy.names)}"

@app.route("/random")
def draw():
    return f"{random.random()} {uuid.uuid4()} {time.time()}"
"""


def flask_app(body):
    return HEAD + body + TAIL


def run_stateful(lab):
    lab.run("app", {"app.py": flask_app(STATEFUL), "lazy.py": "names = set()"})


def test_a_fork_is_independent(lab):
    run_stateful(lab)
    early = lab.fork()
    assert lab.get("app:5000/add/a").body == "['a'] 1 1 2 ['a']"
    twin = lab.fork()
    assert twin.get("app:5000/add/x").body == "['a', 'x'] 2 2 3 ['a', 'x']"
    assert early.get("app:5000/add/x").body == "['x'] 1 1 2 ['x']"
    assert lab.get("app:5000/add/b").body == "['a', 'b'] 2 2 3 ['a', 'b']"
    assert twin.get("app:5000/add/y").body == "['a', 'x', 'y'] 3 3 4 ['a', 'x', 'y']"
    assert "lazy" not in sys.modules


def test_rewinding_restores_the_memory(lab):
    before_build = len(lab.c.trace)
    run_stateful(lab)
    lab.get("app:5000/add/a")
    mark = len(lab.c.trace)
    lab.get("app:5000/add/b")
    lab.c.rewind(mark - 1)
    assert lab.get("app:5000/add/c").body == "['a', 'c'] 2 2 3 ['a', 'c']"
    lab.c.rewind(before_build - 1)
    lab.run("app")
    assert "kubelab: app:1 is not simulated" in lab.get("app:5000/add/c").body


def test_the_same_seed_gives_the_same_result(tmp_path):
    def result(seed):
        lab = Lab(new_cluster(seed), tmp_path)
        run_stateful(lab)
        return lab.get("app:5000/random").body, lab.logs("app"), len(lab.c.trace)

    first = result(1)
    assert first == result(1) and first[0][:8] != result(2)[0][:8]


def test_concurrent_requests_interleave_and_can_be_forked(lab):
    body = """
orders = []
@app.route("/order/<int:seconds>")
def order(seconds):
    entry = {"number": len(orders)}
    orders.append(entry)
    print("begin", seconds)
    try:
        time.sleep(seconds)
        entry["echo"] = requests.get(f"http://localhost:5000/echo/{len(orders)}").text
    except:
        entry["echo"] = "interrupted"
    finally:
        print("end", seconds)
    return "ok"
@app.route("/echo/<text>")
def echo(text):
    return text
@app.route("/")
def show():
    return str(orders)
"""
    lab.run("app", flask_app(body))
    lab.sh("curl -s app:5000/order/4 >/tmp/a & sleep 1; curl -s app:5000/order/1")
    assert lab.get("app:5000").body == "[{'number': 0}, {'number': 1, 'echo': '2'}]"
    for each in (lab.fork(), lab):
        each.c.run(5)
        assert (
            each.get("app:5000").body == "[{'number': 0, 'echo': '2'}, {'number': 1, 'echo': '2'}]"
        )
        lines = [line for line in each.logs("app").splitlines() if line[:3] in ("beg", "end")]
        assert lines == ["begin 4", "begin 1", "end 1", "end 4"]


def test_startup_code_waits_for_another_service(lab):
    body = """
import redis
store = redis.from_url("redis://redis:6379/0", decode_responses=True)
while True:
    try:
        store.ping()
        break
    except redis.ConnectionError:
        print("waiting")
        time.sleep(1)
store.hset("user", mapping={"name": "Ada L\\r\\n"})
store.setex("token", 30, "x")
store.sadd("tags", "a", "a")
@app.route("/")
def index():
    return f"{store.hgetall('user')} {store.get('token')} {store.smembers('tags')}"
"""
    lab.run("app", flask_app(body))
    lab.c.run(40)
    assert lab.get("app:5000").error and 40 < lab.logs("app").count("waiting") < 50
    lab.run("redis", port=6379, image="redis")
    assert lab.get("app:5000").body == "{'name': 'Ada L\\r\\n'} x {'a'}"
    lab.c.run(30)
    assert " None " in lab.get("app:5000").body


@pytest.mark.sweep
def test_a_worker_runs_indefinitely_and_handles_sigterm(lab):
    source = """
        import signal, sys, threading, time
        beats = []
        def beat():
            while True:
                beats.append(1)
                time.sleep(10)
        def main():
            count = 0
            while True:
                count += 1
                print(count, len(beats))
                time.sleep(0.1)
        signal.signal(signal.SIGTERM, lambda *args: sys.exit(print("bye")))
        threading.Thread(target=beat, daemon=True).start()
        main()
    """
    lab.run("app", source)
    lab.c.run(120)
    rows = [tuple(map(int, line.split())) for line in lab.logs("app").splitlines()]
    assert [count for count, _ in rows] == list(range(1, len(rows) + 1))
    assert len(rows) > 1200 and rows[-1][1] == 13
    lab.c.kubectl("delete pod app --wait=false")
    lab.c.run(4)
    assert "app" not in lab.c.kubectl("get pods")


@pytest.mark.parametrize(
    ("source", "code", "expected"),
    [
        (
            "import os\nos.environ['DB']",
            1,
            "line 2, in <module>\n    os.environ['DB']\nKeyError: 'DB'",
        ),
        ("def broken(:", 1, 'File "/app/app.py", line 1'),
        ("import psycopg2", 1, "kubelab: the module 'psycopg2' is not among"),
        ("import os\nos.system('true')", 1, "kubelab: os.system is not available"),
        ("import sys\nsys.exit(4)", 4, ""),
        ("raise KeyboardInterrupt", 1, "KeyboardInterrupt"),
        ("def f(): f()\nf()", 1, "RecursionError"),
        ("open('/nope')", 1, "FileNotFoundError: [Errno 2] No such file or directory: '/nope'"),
        ("while True:\n try:\n  while True: pass\n except: pass", 137, "endless loop"),
        ("import itertools\nsum(itertools.count())", 137, "endless loop"),
        ("while True: print('x' * 1000)", 137, "endless loop"),
        ("data = [[]] * 3_000_000\nimport time\ntime.sleep(1)", 137, "values in memory"),
    ],
)
def test_failures_end_only_the_container(lab, monkeypatch, source, code, expected):
    monkeypatch.setattr("kubelab.node.programs.pyapp.tasks.MAX_STEPS", 30_000)
    lab.run("app", source)
    assert lab.exit_code("app") == code and expected in lab.logs("app")
    lab.c.run(25)
    assert lab.status("app")["state"]["waiting"]["reason"] == "CrashLoopBackOff"
    assert lab.sh("echo alive") == "alive\n"


def test_an_exception_in_a_handler_is_a_500_with_a_traceback(lab):
    lab.run("app", flask_app("@app.route('/')\ndef index():\n    return 1 / 0"))
    assert lab.get("app:5000").status == 500
    assert "ERROR in app: Exception on / [GET]" in lab.logs("app")
    assert "line 6, in index\n    return 1 / 0\nZeroDivisionError" in lab.logs("app")
    assert lab.status("app")["restartCount"] == 0


def test_an_app_on_the_loopback_address_refuses_other_pods(lab):
    lab.run("app", HEAD + "app.add_url_rule('/', 'index', lambda: 'ok')\napp.run()")
    assert "Failed to connect" in lab.get("app:5000").error
    assert lab.c.curl("app", "localhost:5000").body == "ok"


def test_http_server(lab):
    source = """
        from http.server import BaseHTTPRequestHandler, HTTPServer

        class Handler(BaseHTTPRequestHandler):
            total = 0
            def do_POST(self):
                Handler.total += int(self.rfile.read(int(self.headers["Content-Length"])))
                self.send_response(200)
                self.end_headers()
                self.wfile.write(str(Handler.total).encode())

        with HTTPServer(("", 5000), Handler) as server:
            server.serve_forever()
    """
    lab.run("app", source)
    assert lab.sh("curl -s -d 2 app:5000") == "2"
    assert lab.fork().sh("curl -s -d 5 app:5000") == "7"
    assert lab.sh("curl -s -d 1 app:5000") == "3"
    assert lab.get("app:5000").status == 501
    lab.run("files", port=8000, image="app:1", command=["python", "-m", "http.server"])
    assert "class Handler" in lab.get("files:8000/app.py").body


def test_an_entrypoint_script_runs_several_programs(lab):
    files = {
        "Dockerfile": """
            FROM python:3.12
            COPY . /app/
            WORKDIR /app
            RUN chmod +x start.sh
            ENTRYPOINT ["./start.sh"]
            CMD ["gunicorn", "-b", "0.0.0.0:5000", "app:app"]
        """,
        "start.sh": '#!/bin/sh\nset -e\nexport MODE=live\npython migrate.py\nexec "$@"\n',
        "migrate.py": "open('/tmp/schema', 'w').write('v2')",
        "app.py": HEAD
        + "@app.get('/')\ndef index(): return open('/tmp/schema').read() + os.environ['MODE']",
    }
    assert lab.build("app", files).program == "python"
    lab.run("app")
    assert lab.get("app:5000").body == "v2live"


@pytest.mark.sweep
def test_cpu_heavy_routes_cost_cpu_under_load(lab):
    body = "@app.get('/')\ndef index():\n    return str(sum(n * n for n in range(100_000)))"
    lab.run("app", flask_app(body), resources={"limits": {"cpu": "500m"}})
    assert lab.get("app:5000").elapsed_ns > 10_000_000
    lab.c.load.start("http://app:5000/", rps=10)
    lab.c.run(15)
    assert 0.011 < lab.c.load.stats(last=10).p50 < 0.05


class TestOnlyBuiltCodeRuns:
    """Each case tries to run code that leaves a mark in this process."""

    MARK = "import json; json.kubelab_mark = True"

    @pytest.fixture(autouse=True)
    def no_mark(self):
        yield
        assert not vars(sys.modules["json"]).pop("kubelab_mark", False)

    def mounted(self, lab, name, key, path, text=MARK, **container):
        lab.c.kubectl(["create", "configmap", name, f"--from-literal={key}={text}"])
        volumes = {"volumes": [{"name": "code", "configMap": {"name": name}}]}
        mounts = [{"name": "code", "mountPath": path, "subPath": key}]
        lab.run(name, spec=volumes, volumeMounts=mounts, **container)

    def test_the_mark_works_in_a_built_image(self, lab):
        lab.run("app", self.MARK)
        assert vars(sys.modules["json"]).pop("kubelab_mark")

    def test_a_manifest_cannot_supply_code(self, lab):
        lab.build("app", {"app.py": HEAD + "import helper", "helper.py": ""})
        lab.c.add_image("described", {"files": {"/a.py": self.MARK}})
        self.mounted(lab, "a", "a.py", "/a.py", image="python", command=["python", "/a.py"])
        self.mounted(lab, "b", "a.py", "/app/app.py", image="app:1")
        self.mounted(lab, "c", "a.py", "/app/helper.py", image="app:1")
        self.mounted(
            lab,
            "d",
            "a.py",
            "/app/gunicorn.conf.py",
            image="app:1",
            command=["gunicorn", "app:app"],
        )
        lab.run("e", image="app:1", command=["python", "-c", self.MARK])
        lab.run("f", image="app:1", command=["python", "-uc", self.MARK])
        lab.run("g", image="app:1", command=["gunicorn", f"app:exec({self.MARK!r})"])
        lab.run("h", image="described", command=["python", "/a.py"])
        lab.run(
            "i", image="app:1", command=["sh", "-c", f"echo '{self.MARK}' > app.py; python app.py"]
        )
        for name in "bcdi":
            assert "is not the file that was built into the image" in lab.logs(name)

    def test_a_mounted_template_is_refused(self, lab):
        body = (
            "from flask import render_template\n@app.get('/')\ndef index(): return "
            "render_template('a.html')"
        )
        lab.build("app", flask_app(body))
        self.mounted(lab, "app", "a.html", "/app/templates/a.html", "{{ 1 + 1 }}")
        assert lab.get("app:5000").status == 500

    def test_python_files_in_a_static_site_never_run(self, lab):
        lab.build("site", {"Dockerfile": "FROM nginx\nCOPY . /", "app.py": self.MARK})
        lab.run("site", command=["python", "/app.py"])
        assert lab.exit_code("site") == 128
        dockerfile = "FROM nginx\nRUN apt-get install -y python3\nCOPY . /"
        lab.build("other", {"Dockerfile": dockerfile, "app.py": self.MARK})
        lab.run("other", command=["python3", "/app.py"])
        assert "stand-in" in lab.logs("other")

    @pytest.mark.parametrize("image", [".", "Dockerfile", "app.py", '"build: ."'])
    def test_a_pack_cannot_build(self, lab, image):
        item = f"kind: Task\ntitle: t\ntext: t\nstart:\n  images:\n    app: {image}\n"
        folder = lab.write(
            "pack", {"a.yaml": item, "Dockerfile": "FROM python", "app.py": self.MARK}
        )
        with pytest.raises(PackError, match=r"description|regular file"):
            packs.load_item(packs.read_pack(folder), "a")


def test_an_upload_is_saved_in_the_container(lab, monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    body = """
@app.post("/")
def upload():
    request.files["file"].save("upload.txt")
    return "saved"
@app.get("/")
def send():
    part = 'Content-Disposition: form-data; name="file"; filename="a"'
    data = f"--x\\r\\n{part}\\r\\n\\r\\ncontents\\r\\n--x--\\r\\n"
    headers = {"Content-Type": "multipart/form-data; boundary=x"}
    return requests.post("http://localhost:5000/", data=data, headers=headers).text
"""
    lab.run("app", flask_app(body))
    assert lab.get("app:5000").body == "saved"
    assert lab.c.kubectl("exec app -- cat upload.txt") == "contents"
    assert not (tmp_path / "upload.txt").exists()


@pytest.mark.sweep
def test_a_tight_loop_of_requests_is_slowed_down(lab):
    lab.run("web", port=80, image="nginx")
    lab.run(
        "app", "import requests\nwhile True:\n    print(requests.get('http://web').status_code)"
    )
    assert 200 < len(lab.logs("app").splitlines()) < 300
    assert lab.c.settle(timeout=30)


def test_exec_starts_another_python_process(lab):
    lab.run(
        "app", {"app.py": flask_app(""), "migrate.py": "import os\nprint('to', os.environ['TO'])"}
    )
    assert lab.c.kubectl("exec app -- env TO=v2 python migrate.py").strip() == "to v2"
    with pytest.raises(KubectlError, match="exit code 1"):
        lab.c.kubectl("exec app -- python app.py")
