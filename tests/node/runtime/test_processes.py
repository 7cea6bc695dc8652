"""Processes, signals and servers inside a container."""

import cProfile
import pstats
import shutil
import subprocess

import pytest

from kubelab import Cluster
from kubelab.node.runtime.cri.api import SandboxConfig
from kubelab.node.runtime.process import Program
from kubelab.sim.kernel import SECOND
from tests.node.programs.machine import Machine
from tests.support.tiers import mark_others

NGINX = "nginx -g 'daemon off;'"


class Box:
    def __init__(self, *command, image="busybox", machine=None, **config):
        self.machine = machine or Machine()
        self.id = self.machine.start(image, command=command, **config)
        self.machine.run(1)

    def exec(self, text):
        return self.machine.answer("exec", self.id, ("sh", "-c", text)).value

    def ps(self, columns="comm"):
        result = self.machine.answer("exec", self.id, ("ps", "-o", columns)).value
        return [" ".join(line.split()) for line in result.stdout.splitlines()[1:-1]]

    def stop(self, grace=30):
        start = self.machine.world.now
        self.machine.answer("stop_container", self.id, grace)
        return round((self.status.finished_ns - start) / SECOND), self.status.exit_code

    def serves(self, port):
        return self.machine.kernel.find_listener(self.machine.sandbox.ip, "TCP", port) is not None

    def list_records(self, kind):
        records = (one for e in self.machine.world.trace for one in e.detail.get("processes", ()))
        return [one for one in records if one["kind"] == kind]

    @property
    def status(self):
        return self.machine.status(self.id)

    @property
    def log(self):
        return self.machine.log(self.id)


def sh(text, image="busybox", **config):
    return Box("sh", "-c", text, image=image, **config)


# Whether the real ash (BusyBox 1.37) and bash (5.2) replace themselves with the command C.
REPLACEMENTS = {
    "C": (True, True),
    "true; C;": (True, True),
    "false || C # comment": (True, True),
    "true\nC\n": (False, True),
    "C\n\n": (False, False),
    "A=1 C": (True, True),
    "C >&2": (True, False),
    "if true; then C; fi": (True, False),
    "case a in a) C;; esac": (True, False),
    "{ C; }": (True, False),
    "( C )": (True, False),
    "true & C": (True, False),
    "true; true && C": (True, False),
    "true && true; C": (True, True),
    "set -e; C": (True, True),
    "trap '' TERM; C": (True, True),
    "trap 'echo' TERM; C": (False, False),
    "trap true EXIT; C": (False, False),
    "for i in 1; do C; done": (False, False),
    "f() { C; }; f": (False, False),
    "eval C": (False, False),
    "true | C": (False, False),
    "! C": (False, False),
    "C; true": (False, False),
}


@pytest.mark.parametrize("text", REPLACEMENTS)
def test_a_shell_is_replaced_where_the_real_one_is(text):
    machine, script = Machine(), text.replace("C", "sleep 99")
    shells = (("busybox", "sh"), ("debian", "bash"), ("debian", "sh"))
    boxes = [Box(name, "-c", script, image=image, machine=machine) for image, name in shells]
    assert [box.ps()[0] == "sleep" for box in boxes] == [*REPLACEMENTS[text], False]


@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("bash") or not shutil.which("ps"), reason="needs bash and ps")
def test_the_table_of_replacements_agrees_with_the_real_bash():
    version = subprocess.run(["bash", "-c", "echo $BASH_VERSION"], capture_output=True, text=True)
    if not version.stdout.startswith("5.2"):
        pytest.skip("the table describes bash 5.2")
    for text, (_, is_replaced) in REPLACEMENTS.items():
        script = text.replace("C", "readlink /proc/self")
        child = subprocess.Popen(
            ["bash", "-c", script], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        )
        assert (str(child.pid) in child.communicate()[0].split()) == is_replaced, text


@pytest.mark.parametrize(
    ("image", "text", "port", "processes"),
    [
        ("nginx", f"{NGINX} & wait", 80, ["1 0 sh", "7 1 nginx"]),
        ("nginx", f"{NGINX} 2>&1 | tee /tmp/log", 80, ["1 0 sh", "7 1 nginx", "8 1 tee"]),
        ("nginx", "nginx; exec sleep 99", 80, ["1 0 sleep", "8 1 nginx"]),
        ("nginx", f"exec env A=1 {NGINX}", 80, ["1 0 nginx"]),
        ("httpd", "httpd; exec sleep 99", 80, ["1 0 sleep", "8 1 httpd"]),
        (
            "redis",
            "redis-server --daemonize yes; exec sleep 99",
            6379,
            ["1 0 sleep", "8 1 redis-server"],
        ),
        (
            "busybox",
            "pid=$(httpd -f >/dev/null & echo $!); sleep 99",
            80,
            ["1 0 sleep", "8 1 httpd"],
        ),
        ("busybox", "nc -l -p 90 & sleep 99", 90, ["1 0 sleep", "7 1 nc"]),
    ],
)
def test_a_server_runs_anywhere_in_a_script(image, text, port, processes):
    box = sh(text, image)
    assert box.serves(port)
    table = box.machine.runtime.containers[box.id].process.table
    rows = [
        f"{pid} {table.get_parent(one)} {one.argv[0].split()[0].rstrip(':')}"
        for pid, one in sorted(table.entries.items())
    ]
    assert rows == processes
    box.stop()
    assert not box.serves(port)


def test_a_server_writes_where_its_output_is_redirected():
    box = sh(f"{NGINX} | sed 's/^/web: /' & wait", "nginx")
    box.machine.get("/", 80)
    assert box.log[0] == "web: ready for start up" and '"GET / HTTP/1.1" 200' in box.log[-1]
    box = sh("nginx >/tmp/log; exec sleep 99", "nginx")
    box.machine.get("/", 80)
    assert box.log == [] and '"GET / HTTP/1.1" 200' in box.exec("cat /tmp/log").stdout


def test_two_servers_keep_their_own_ports_and_directories():
    box = sh("mkdir /a /b; echo a >/a/x; echo b >/b/x; cd /a; httpd -p 81; cd /b; httpd -f -p 82")
    assert [box.machine.get("/x", port).payload.body for port in (81, 82)] == ["a\n", "b\n"]
    assert box.exec("httpd -p 81").exit_code == 1
    (refusal,) = (row for e in box.machine.world.trace for row in e.detail.get("refusals", ()))
    assert (refusal["cause"], refusal["subject"]) == ("port-in-use", "81")
    assert "1/httpd" in box.exec("netstat -tlnp | grep :82").stdout
    box.exec("kill $(pgrep -f 'p 81')")
    assert (box.serves(81), box.serves(82)) == (False, True)


def test_a_main_process_that_daemonizes_takes_the_daemon_with_it():
    box = Box("nginx", image="nginx")
    assert (box.status.reason, box.serves(80)) == ("Completed", False)
    exits = [(one["pid"], one["code"], "with_container" in one) for one in box.list_records("exit")]
    assert exits == [(1, 0, False), (7, 137, True)]


def test_nginx_stays_in_the_foreground_if_its_configuration_says_so():
    box = sh("echo 'daemon off;' >> /etc/nginx/nginx.conf; nginx; echo returned", "nginx")
    assert box.serves(80) and "returned" not in box.log
    assert box.exec("nginx -s quit").exit_code == 0
    assert (box.log[-1], box.status.reason) == ("returned", "Completed")


def test_nginx_needs_a_master_process_to_signal():
    box = sh("nginx; exec sleep 99", "nginx")
    assert box.exec("pkill -QUIT nginx").exit_code == 0 and not box.serves(80)
    assert "nginx.pid" in box.exec("nginx -s reload").stderr
    assert box.exec("test -f /run/nginx.pid").exit_code == 1


@pytest.mark.parametrize(
    ("image", "command", "ending", "outcome"),
    [
        ("busybox", ("sleep", "99"), (30, 137), "dropped"),
        ("busybox", ("sh", "-c", "trap '' TERM; sleep 99"), (30, 137), "ignored"),
        ("busybox", ("sh", "-c", "trap 'exit 3' TERM; sleep 11; :"), (10, 3), "deferred"),
        (
            "busybox",
            ("sh", "-c", "trap 'exit 3' TERM; sh -c 'sleep 11 & wait'"),
            (10, 3),
            "deferred",
        ),
        (
            "busybox",
            ("sh", "-c", "sh -c \"trap 'exit 3' TERM; sleep 99 & wait\"; :"),
            (30, 137),
            "dropped",
        ),
        (
            "busybox",
            ("sh", "-c", "sh -c \"trap 'exit 3' TERM; sleep 99 & wait\""),
            (0, 3),
            "handled",
        ),
        ("busybox", ("sh", "-c", "trap : TERM; sleep 99 & wait"), (0, 143), "handled"),
        ("busybox", ("sh", "-c", "trap 'exit 3' TERM; exec sleep 99"), (30, 137), "dropped"),
        ("debian", ("bash", "-c", "trap 'echo bye' EXIT; sleep 99"), (0, 143), "handled"),
        ("nginx", ("sh", "-c", f"{NGINX} & trap 'kill $!; wait' QUIT; wait"), (0, 131), "handled"),
        ("redis", ("sh", "-c", "exec redis-server"), (0, 0), "handled"),
    ],
)
def test_process_1_gets_only_the_signals_that_it_handles(image, command, ending, outcome):
    box = Box(*command, image=image)
    assert box.stop() == ending
    first = box.list_records("signal")[0]
    assert (first["pid"], first["sender"], first["outcome"]) == (1, 0, outcome)


@pytest.mark.parametrize(
    ("text", "lines"),
    [
        ("sleep 9 & kill $!; wait $!; echo $?", ["143"]),
        ("sleep 9 & kill -INT $!; wait $!; echo $?", ["0"]),
        ("(sleep 1; killall -9 tail) & tail -f /dev/null; echo $?", ["Killed", "137"]),
        ("sh -c 'kill $$; echo no'; echo $?", ["Terminated", "143"]),
        ("kill -9 1; kill $$; echo alive", ["alive"]),
        ("(sleep 9; echo no) & kill $!; wait; pidof sleep | wc -w; sleep 9", ["1"]),
        ("sh -c 'sleep 2; echo inner' & sleep 9 & kill $!; wait", ["inner"]),
        ("(sh -c 'sleep 2; echo inner'; echo no) & kill $!; sleep 3", ["inner"]),
        ("sleep 9 & sh -c 'sleep 1 & wait'; echo $SECONDS", ["1"]),
        ("sleep 9 & sleep 2 & wait -n; echo $SECONDS; jobs -p | wc -l", ["2", "1"]),
        ("sleep 9 & disown; wait; jobs; echo $SECONDS", ["0"]),
        ("sleep 3 | sleep 2; echo $SECONDS", ["3"]),
        ("set -o pipefail; (echo a; sleep 1; echo b; sleep 9) | head -1; echo $?", ["a", "141"]),
        ("(sleep 1 && echo a &) | sed s/a/b/", ["b"]),
        ("echo $( (sleep 1; echo a) & echo b)", ["b a"]),
        ("timeout 2 sh -c 'sleep 9 | cat'; echo $? $SECONDS; pidof sleep", ["124 2"]),
        ("timeout 2 httpd -f; echo $?; pidof httpd", ["124"]),
        ("trap 'echo got' TERM; sleep 9 & kill 0; wait $!; echo $?", ["got", "143"]),
        ("echo $$ $PPID $(echo $$); sh -c 'echo $PPID'; :", ["1 0 1", "1"]),
    ],
)
def test_scripts_see_their_processes(text, lines):
    box = sh(text)
    box.machine.run(30)
    assert box.log == lines


def test_a_server_survives_the_shell_that_started_it():
    box = sh("sh -c 'httpd -f; echo no'; exec sleep 99")
    box.exec("pkill -f '^sh -c httpd'")
    assert box.serves(80) and box.ps("ppid,comm") == ["0 sleep", "1 httpd"]


def test_an_exec_session_is_listed_and_can_be_killed():
    box = Box("sleep", "99")
    call = box.machine.caller.call("exec_sync", box.id, ("tail", "-f", "/dev/null"))
    box.machine.run(1)
    assert box.ps() == ["sleep", "tail"]
    box.exec("killall tail")
    assert box.machine.caller.answers[call][1].value.exit_code == 143
    assert [one["origin"] for one in box.list_records("start")[:2]] == ["main", "hook"]


def test_a_probe_is_killed_at_its_timeout():
    box = Box("sleep", "99")
    box.machine.caller.call("exec_sync", box.id, ("sh", "-c", "sleep 5; touch /late"), 2)
    box.machine.run(3)
    assert box.ps("ppid,args") == ["0 sleep 99", "1 sleep 5"]
    box.machine.run(3)
    assert box.ps() == ["sleep"] and box.exec("ls /late").exit_code == 1
    assert box.list_records("start")[1]["origin"] == "probe"


@pytest.mark.parametrize(
    "command",
    [
        ("tini", "--", "python", "-m", "http.server"),
        ("dumb-init", "sh", "-c", "python -m http.server; :"),
        ("sh", "-c", "exec tini -- python -m http.server"),
    ],
)
def test_an_init_program_passes_the_stop_signal_on(command):
    box = Box(*command, image="example/tools")
    assert box.serves(8000) and box.ps()[0] in ("tini", "dumb-init")
    assert box.stop() == (0, 143)


@pytest.mark.slow
def test_ten_times_as_many_jobs_take_ten_times_as_many_calls():
    def count_calls(jobs):
        machine, profile = Machine(), cProfile.Profile()
        text = f"for i in $(seq {jobs}); do sleep 5 & echo | cat; done; wait"
        with profile:
            box = sh(text, machine=machine)
            machine.run(30)
        assert box.status.reason == "Completed"
        return pstats.Stats(profile).total_calls

    sh("seq 1 | cat; sleep 1")
    assert count_calls(400) < 11 * count_calls(40)


class Silent(Program):
    pass


def test_containers_that_share_a_namespace_signal_each_other():
    machine = Machine(programs={"silent": Silent})
    config = SandboxConfig("default", "shared", "other", share_process_ids=True)
    machine.sandbox = machine.answer("run_pod_sandbox", config).value
    app = Box(image="silent", machine=machine)
    guest = Box("sleep", "99", machine=machine, name="guest", user=(1000, 1000, ()))
    assert guest.ps("user,comm") == ["65535 pause", "root silent", "1000 sleep"]
    assert "not permitted" in guest.exec("killall silent").stderr
    assert app.stop() == (0, 143) and guest.ps() == ["pause", "sleep"]


def test_a_debug_container_ends_with_its_target():
    app = Box("sleep", "99")
    debugger = Box("tail", "-f", "/dev/null", machine=app.machine, name="debug", target="app")
    assert debugger.ps() == ["sleep", "tail"]
    app.stop()
    assert debugger.status.exit_code == 137


@pytest.mark.parametrize(
    "loop",
    [
        "for i in $(seq 6000); do echo $i; done",
        "i=0; while [ $i -lt 6000 ]; do i=$((i+1)); echo $i; done",
        "seq 6000 | while read i; do echo $i; done | cat",
    ],
)
@pytest.mark.slow
def test_a_long_finite_loop_finishes(loop):
    box = sh(loop)
    assert box.status.reason == "Completed" and box.log == [str(n) for n in range(1, 6001)]


@pytest.mark.slow
@pytest.mark.parametrize(
    "text",
    mark_others(
        [
            "f() { f | f & }; f; sleep 99",
            "while :; do sleep 999 & done",
            "while :; do for i in $(seq 3000); do :; done | cat; done",
            "trap 'kill -USR1 $$' USR1; kill -USR1 $$; sleep 99",
        ],
        "sweep",
        keep=2,
    ),
)
def test_an_endless_script_runs_a_bounded_number_of_instructions(text, monkeypatch):
    from kubelab.node.programs.shell.language.script import Script

    execute, count = Script._execute, [0]

    def counted(*args):
        count[0] += 1
        assert count[0] < 600_000
        execute(*args)

    monkeypatch.setattr(Script, "_execute", counted)
    box = sh(text)
    box.machine.run(20)
    assert count[0] > 100


@pytest.mark.slow
@pytest.mark.parametrize(
    "text",
    [
        "f() { f | f & }; f; sleep 99",
        "f() { f & f & wait; }; f",
        "f() { f | f; }; f",
        "f() { sleep 1; f & f & }; f; sleep 99",
        "echo 'sh /tmp/x & sh /tmp/x' > /tmp/x; sh /tmp/x",
        "while :; do (while :; do (while :; do sleep 999 & done) & done) & done",
    ],
)
def test_a_fork_bomb_runs_out_of_processes_early(text):
    box = sh(text)
    box.machine.run(15)
    assert "sh: can't fork: Resource temporarily unavailable" in box.log
    assert box.machine.runtime.containers[box.id].process.table.allocate_pid() < 10_000


def test_a_shell_can_fork_again_after_a_fork_bomb():
    assert sh("f() { f & f & wait; }; f & wait; echo on | cat").log[-1] == "on"


@pytest.mark.parametrize(
    ("image", "text", "path"),
    [
        ("nginx", f"exec {NGINX}", "/run/nginx.pid"),
        ("nginx", "nginx; sleep 99", "/run/nginx.pid"),
        ("httpd", "httpd-foreground", "/usr/local/apache2/logs/httpd.pid"),
    ],
)
def test_a_web_server_writes_its_pid_to_a_file(image, text, path):
    box = sh(text, image)
    pid = box.exec(f"cat {path}").stdout.strip()
    assert any(row.startswith(f"{pid} {image}") for row in box.ps("pid,comm"))


@pytest.mark.parametrize(
    ("text", "is_running"),
    [
        ("apk add nginx && nginx -g 'daemon off;'", True),
        ("apk add su-exec; if true; then exec su-exec nobody sleep 99; fi; echo on", True),
        ("echo starting; crond -f", True),
        ("apk add git; git clone x; exit 3", False),
        ("apk add git; sh -c 'git clone x'; exit 3", False),
        ("unzip x", False),
    ],
)
def test_only_the_last_program_of_a_script_gets_a_stand_in(text, is_running):
    box = sh(text, "alpine")
    box.machine.run(20)
    assert ("a stand-in" in box.log[-1], not box.status.finished_ns) == (is_running, is_running)


def test_a_busy_job_does_not_hold_up_its_shell():
    box = sh("while :; do :; done & echo $(echo a | cat) $SECONDS; httpd; sleep 99")
    assert box.log == ["a 0"] and box.serves(80)


@pytest.mark.slow
def test_a_server_in_the_background_serves_again_in_an_opened_cluster(tmp_path):
    c = Cluster(nodes=1)
    c.kubectl(["run", "cache", "--image=redis", "--", "sh", "-c", "redis-server & sleep 3600"])
    c.run(20)
    c.kubectl("exec cache -- redis-cli set color red")
    c.kubectl("exec cache -- redis-server --port 7000 --daemonize yes")
    assert "started by exec" in str(c.save(tmp_path / "saved"))
    opened = Cluster.open(tmp_path / "saved")
    assert opened.kubectl("exec cache -- redis-cli get color").strip().strip('"') == "red"
