"""A script in a reopened cluster continues where it was, or the user is told that it does not."""

import gzip
import inspect
import json
from pathlib import Path
from typing import get_args, get_type_hints

import pytest

from kubelab import Cluster
from kubelab.node.programs.shell.dispatch import ShellScript
from kubelab.node.programs.shell.language.process_tree import ShellProcess
from kubelab.node.programs.shell.program import ShellProgram
from kubelab.node.programs.shell.saving import decoding, records
from kubelab.sim.rng import Rng
from kubelab.sim.tree import freeze, walk_leaves, with_
from kubelab.tools.kubectl import commands
from tests.cluster.saving.scripts import (
    create_pod,
    describe_outcomes,
    generate_script,
    list_containers,
)
from tests.stories.realnode import compare, player
from tests.stories.realplane.lab import Lab

pytestmark = pytest.mark.slow

COUNT = "for i in 1 2 3 4 5 6; do echo $i; echo $i >> /data/log; sleep 40; done"
STORIES = compare.read_stories()


def start(script, seconds=10, **fields):
    c = Cluster(nodes=1, dns=False)
    c.run(2)
    create_pod(c, "job", script, **fields)
    c.run(seconds)
    return c


def start_servers():
    c = Cluster(nodes=2)
    c.kubectl("run web --image=nginx --port=80 --expose")
    c.kubectl("run cache --image=redis --port=6379 --expose")
    c.settle()
    return c


def list_scripts(c):
    containers = list_containers(c).items()
    return [id_ for id_, one in containers if one.running and isinstance(one.program, ShellProgram)]


def run_to(c, ns):
    c.run((ns - c.world.now) / 1e9)
    return c


def edit_scripts(path, change):
    """Change the record of the scripts in a file's only container."""
    document = json.loads(gzip.decompress(path.read_bytes()))
    (container,) = document["contents"]["world"]["machines"][0]["runtime"]["containers"]
    container["scripts"] = change(container["scripts"])
    path.write_text(json.dumps(document))


@pytest.mark.parametrize("dns", [True, False])
def test_a_count_neither_repeats_nor_skips(dns, path, capsys):
    c = Cluster(nodes=1, dns=dns)
    c.run(2)
    create_pod(c, "job", COUNT)
    c.run(180)
    assert c.save(path).not_saved == ()
    opened = Cluster.open(path)
    assert opened.kubectl("exec job -- cat /data/log").split() == list("12345")
    opened.run(70)
    assert opened.kubectl("logs job").split() == list("123456")
    assert opened.get("pod/job")["status"]["phase"] == "Succeeded"
    assert not capsys.readouterr().err


@pytest.mark.parametrize(
    "seed", [0, *(pytest.param(n, marks=pytest.mark.sweep) for n in (1, 2, 3))]
)
def test_reopening_at_any_moment_changes_nothing_that_a_script_does(seed, reopen, capsys):
    c, rng = start_servers(), Rng(seed, "moments")
    for number in range(16):
        shell = {"image": "redis:7", "shell": "bash"} if number % 4 == 3 else {}
        create_pod(c, f"job-{number}", generate_script(f"{seed}/{number}"), **shell)
    assert c.run_until(lambda c: len(list_scripts(c)) == 16)
    ids, end_ns, opened = list_scripts(c), c.world.now + 90 * 10**9, c.fork()
    for _ in range(10):
        opened.step(rng.randbelow(120))
        opened = reopen(opened)
    expected = describe_outcomes(run_to(c, end_ns), ids)
    assert {outcome["log"][-1][:5] for outcome in expected.values()} == {"exit "}
    actual = describe_outcomes(run_to(opened, end_ns), ids)
    for name, outcome in expected.items():
        assert actual[name] == outcome, c.get("pod", name[0].partition("/")[2])["spec"]
    assert not capsys.readouterr().err


@pytest.mark.sweep
@pytest.mark.parametrize(
    "name",
    [
        name if name == "processes" else pytest.param(name, marks=pytest.mark.sweep)
        for name in STORIES
    ],
)
def test_the_scripts_of_the_real_nodes_stories_continue(name, path, capsys):
    """Each pod is reopened before every step, and gives the real node's answers all the same."""
    lab, story, recorded = Lab(), STORIES[name], compare.read_recording(name)

    class ReopeningPlayer(player.Player):
        def _take_step(self, step):
            # What an exec request or a hook has started is lost, as the report says.
            if list_scripts(lab.cluster) and not lab.cluster.save(path).not_saved:
                lab.cluster = Cluster.open(path)
                lab.sleep = lab.cluster.run
            return super()._take_step(step)

    player.prepare(lab, name, story)
    for pod, case in story["pods"].items():
        answers = ReopeningPlayer(lab, name, pod, compare.TIMEOUT).play(case)
        for row in zip(case["steps"], recorded[pod]["answers"], answers, strict=True):
            assert not compare.describe_difference(*row), pod
    assert "their first line" not in capsys.readouterr().err


def test_a_write_is_made_once_wherever_its_request_is(reopen, capsys):
    c = start_servers()
    create_pod(c, "job", "sleep 5; redis-cli -h cache incr n; sleep 1; redis-cli -h cache get n")
    assert c.run_until(lambda c: list_scripts(c))
    (id_,) = list_scripts(c)
    while not list_containers(c)[id_].program.script.pending:
        c.step()
    moments = 0
    while list_containers(c)[id_].program.script.pending:
        events, opened = len(c.trace), reopen(c)
        assert len(c.trace) == events
        opened.run(2)
        assert opened.kubectl("logs job").split() == ["1", "1"]
        c.step(3)
        moments += 1
    assert moments > 2
    assert not capsys.readouterr().err


def test_a_slow_request_is_sent_again_with_a_notice(reopen, capsys):
    c = start_servers()
    policy = {"metadata": {"name": "deny"}, "spec": {"podSelector": {}}}
    assert c.request(
        "POST", "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies", policy
    ).ok
    create_pod(c, "job", "echo before; wget -q -T 30 http://web/; echo after $?")
    c.run(10)
    opened = reopen(c)
    assert "send their request again: main in default/job." in capsys.readouterr().err
    for cluster in (c, opened):
        cluster.run(40)
    assert opened.kubectl("logs job") == c.kubectl("logs job")
    assert opened.kubectl("logs job").endswith("after 1\n")


def test_the_servers_of_a_script_start_again_and_stay_its_children(reopen):
    c = start(
        "trap 'kill $b; wait $b; echo ended $?' USR1; redis-server --daemonize yes --port 7000; "
        "redis-server > /data/out & b=$!; sleep 1; redis-cli set k b; redis-cli -p 7000 set k a; "
        "while true; do sleep 1; done",
        seconds=100,
    )
    script = "redis-cli -p 7000 get k; redis-cli get k; ps | grep redis-s[e]; cat /data/out"
    look = f"exec job -- sh -c '{script}'"
    opened = reopen(reopen(c))
    assert opened.kubectl(look) == c.kubectl(look)
    for cluster in (c, opened):
        cluster.kubectl("exec job -- kill -USR1 1")
        cluster.run(2)
    assert opened.kubectl("logs job --tail=1") == c.kubectl("logs job --tail=1") == "ended 0\n"


def test_a_script_learns_that_its_server_cannot_start_again(reopen):
    c = start("nginx -g 'daemon off;'; echo failed $?; sleep 1000", image="nginx")
    c.kubectl("exec job -- sh -c 'echo nonsense > /etc/nginx/nginx.conf'")
    *_, reason, status = reopen(c).kubectl("logs job").splitlines()
    assert "[emerg]" in reason and status == "failed 1"


def test_containers_that_share_their_processes_and_a_volume_keep_their_order(reopen):
    loop = "while true; do echo $$ >> /data/log; sleep 7; done"
    mounts = [{"name": "data", "mountPath": "/data"}]
    others = [
        {"name": "web", "image": "nginx"},
        {"name": "other", "command": ["sh", "-c", loop], "volumeMounts": mounts},
    ]
    c = start(loop, 100, containers=others, shareProcessNamespace=True)
    opened, look = reopen(c), "exec job -c main -- sh -c 'ps -o pid,ppid,args; cat /data/log'"
    end_ns = c.world.now + 20 * 10**9
    assert run_to(opened, end_ns).kubectl(look) == run_to(c, end_ns).kubectl(look)


def test_a_script_that_is_about_to_wake_does_so_once(reopen):
    c = start("{ sleep 20; echo a; } & sleep 20; echo b; wait")
    while not any(one.process.lines for one in list_containers(c).values()):
        c.step()
    opened = reopen(c)
    assert opened.tell(1) == "You open a saved cluster."
    assert opened.kubectl("logs job").split() == ["a", "b"]


@pytest.mark.parametrize(
    "script",
    [
        "sleep 99999999999999",
        "timeout 99999999999 sleep infinity",
        "eval 'for i in 1; do :; done'; eval 'x=$(echo a)$(echo b)$(echo c)'; sleep 1000",
    ],
)
def test_unusual_values_are_stored(script, path, capsys):
    assert start(script).save(path).not_saved == ()
    assert Cluster.open(path).get("pod/job")["status"]["phase"] == "Running"
    assert not capsys.readouterr().err


@pytest.mark.parametrize("value", ["wrong", object()], ids=["unreadable", "unwritable"])
def test_a_script_in_an_unforeseen_state_starts_again_with_a_notice(value, reopen, capsys):
    c = start("echo begin; sleep 1000")
    (container,) = list_containers(c).values()
    container.program.script.status = value
    assert reopen(c).kubectl("logs job").split() == ["begin", "begin"]
    (notice,) = capsys.readouterr().err.splitlines()
    assert "start again" in notice and notice.endswith(": main in default/job.")


@pytest.mark.sweep
def test_a_busy_loop_keeps_its_count_and_its_cpu(reopen):
    c = start("while true; do n=$((n + 1)); echo $n > /data/n; done", 30)
    opened, end_ns = reopen(c), c.world.now + 60 * 10**9
    for command in ("exec job -- cat /data/n", "top pod job"):
        assert run_to(opened, end_ns).kubectl(command) == run_to(c, end_ns).kubectl(command)
        end_ns += 10**9


def test_a_shell_that_reads_stdin_keeps_its_variables_and_its_unfinished_command(reopen):
    c = Cluster(nodes=1, dns=False)
    c.run(2)
    pod = player.make_pod("job", {"stdin": True, "command": ["sh"]})
    c.request("POST", "/api/v1/namespaces/default/pods", pod)
    c.run(10)
    commands.execute(c, "attach -i job", "x=5\nif true; then\n")
    opened = reopen(c)
    commands.execute(opened, "attach -i job", "echo is $x; fi\n")
    assert opened.kubectl("logs job").strip() == "is 5"


@pytest.mark.parametrize(
    ("change", "reason"),
    [
        (lambda saved: None, "an earlier version of kubelab"),
        (
            lambda saved: {**saved, "version": 99, "state": "?"},
            "another version of kubelab's shell",
        ),
    ],
)
def test_a_script_of_another_version_starts_again_with_one_notice(change, reason, path, capsys):
    start(COUNT, 100).save(path)
    edit_scripts(path, change)
    opened = Cluster.open(path)
    (notice,) = capsys.readouterr().err.splitlines()
    assert reason in notice and notice.endswith(": main in default/job.")
    assert opened.kubectl("exec job -- cat /data/log").split() == list("123")
    opened.run(250)
    assert opened.kubectl("logs job").split() == list("123123456")


def test_a_late_server_in_an_older_file_keeps_its_data(path):
    c = start("sleep 100; redis-server --save ''", 200)
    c.kubectl("exec job -- redis-cli set k kept")
    c.save(path)
    edit_scripts(path, lambda saved: None)
    assert Cluster.open(path).kubectl("exec job -- redis-cli get k").split() == ["kept"]


@pytest.mark.parametrize("reason", ["chroot", "too large"])
def test_a_step_that_cannot_be_stored_is_named_twice(reason, path, capsys, monkeypatch):
    c = start("echo begin; " + ("chroot /data sleep 1000" if reason == "chroot" else "sleep 1000"))
    if reason == "too large":
        monkeypatch.setattr(decoding, "MAX_CHARACTERS", 100)
    (loss,) = c.save(path).not_saved
    assert reason in loss and "main in default/job" in loss
    assert Cluster.open(path).kubectl("logs job").split() == ["begin", "begin"]
    (notice,) = capsys.readouterr().err.splitlines()
    assert reason in notice and "main in default/job" in notice


def test_the_jobs_of_an_exec_request_are_reported_as_lost(path):
    c = start("sleep 1000")
    c.kubectl("exec job -- sh -c 'sleep 500 > /dev/null &'")
    (loss,) = c.save(path).not_saved
    assert loss.startswith("the background jobs in default/job")
    assert "500" not in Cluster.open(path).kubectl("exec job -- ps")


def create_hook(name, script):
    return {name: {"exec": {"command": ["sh", "-c", script]}}}


@pytest.mark.parametrize("seconds", [12, 60])
def test_a_script_that_is_being_stopped_gets_one_hook_one_signal_and_its_deadline(
    seconds, reopen, capsys
):
    c = start(
        f"trap 'echo term; sleep {seconds}; echo bye; exit' TERM; while true; do sleep 1; done",
        lifecycle=create_hook("preStop", "echo hook >> /data/log"),
        terminationGracePeriodSeconds=30,
    )
    ids, start_ns = list_scripts(c), c.world.now
    c.kubectl('patch pod job -p \'{"metadata": {"finalizers": ["example.com/keep"]}}\'')
    c.kubectl("delete pod job --wait=false")
    c.run(5)
    opened = reopen(reopen(c))
    for at in (10, 20, 29, 31):
        expected, actual = (
            describe_outcomes(run_to(one, start_ns + at * 10**9), ids) for one in (c, opened)
        )
        assert actual == expected
        assert at > 10 or [one["log"] for one in actual.values()] == [["term"]]
    assert not capsys.readouterr().err


def test_a_script_with_a_server_gets_the_stop_signal_again_with_a_notice(reopen, capsys):
    c = start("trap 'echo term' TERM; redis-server > /dev/null & while true; do sleep 1; done")
    c.kubectl("delete pod job --wait=false --grace-period=30")
    c.run(5)
    opened = reopen(c)
    opened.run(5)
    assert opened.kubectl("logs job").split() == ["term", "term"]
    (notice,) = capsys.readouterr().err.splitlines()
    assert "stop signal again" in notice and "main in default/job" in notice


@pytest.mark.parametrize("name", ["postStart", "preStop"])
def test_a_hook_in_progress_is_named_twice(name, path, capsys):
    c = start("sleep 1000", lifecycle=create_hook(name, COUNT))
    if name == "preStop":
        c.kubectl("delete pod job --wait=false --grace-period=30")
        c.run(5)
    assert c.save(path).not_saved == ("the rest of a hook that is running in default/job",)
    Cluster.open(path)
    (notice,) = capsys.readouterr().err.splitlines()
    assert name in notice and "main in default/job" in notice


def test_a_running_docker_container_is_reported_as_lost(path):
    c = Cluster(nodes=1, dns=False)
    c.terminal_session.run("docker run -d --name slow busybox sleep 1000")
    c.terminal_session.run("docker run --name quick busybox true")
    losses = [loss for loss in c.save(path).not_saved if "Docker" in loss]
    assert losses == ["the processes of the Docker container slow"]


@pytest.fixture(scope="module")
def data(tmp_path_factory):
    script = "f() { for i in 1 2 3; do echo $i; sleep 9; done; }; sleep 99 & (f) | grep -v x; wait"
    return start(script).save(tmp_path_factory.mktemp("scripts") / "a.kubelab").path.read_bytes()


@pytest.mark.parametrize(
    ("field", "value", "message"),
    [
        ("state", "", "Expecting value"),
        ("state", "[]", "expected 14 fields"),
        ("state", "[" * 100_000, "(recursion|Stack overflow)"),
        ("state", "[" * 2_000_001, "too large"),
        ("code", [], "a reference is invalid"),
        ("code", ['[["__init__"]]'], "unknown instruction '__init__'"),
        ("code", ['[["jump"]]'], "jump has 0 operands"),
        ("code", ['[["jump","os.system"]]'], "expected int, got str"),
    ],
    ids=lambda value: str(value)[:20],
)
def test_a_damaged_record_is_refused_and_left_as_it_is(field, value, message, path, data):
    path.write_bytes(data)
    edit_scripts(path, lambda saved: {**saved, field: value})
    before = path.read_bytes()
    with pytest.raises(
        ValueError, match=f"damaged .the script of main in default/job: .*{message}"
    ):
        Cluster.open(path)
    assert path.read_bytes() == before


@pytest.mark.sweep
def test_a_wrong_value_in_a_record_is_refused_or_harms_only_its_container(path, data):
    rng, refused = Rng(0, "damage"), 0

    def damage(saved):
        state = freeze({"state": json.loads(saved["state"])})
        place, old = rng.choice(list(walk_leaves(state)))
        alike = {int: [-1, 0, 1, 2, 10**18], str: ["", "x", "-1"], bool: [not old]}
        value = rng.choice(alike.get(type(old), [0, 1, [], "x"]))
        return {**saved, "state": json.dumps(with_(state, place, value)["state"])}

    for _ in range(60):
        path.write_bytes(data)
        edit_scripts(path, damage)
        try:
            opened = Cluster.open(path)
        except ValueError as error:
            assert str(error).startswith(f"{path} is damaged")
            refused += 1
        else:
            opened.run(20)
            opened.kubectl("delete pod job --grace-period=1")
    assert 0 < refused < 60


def test_every_attribute_of_a_script_is_stored():
    script = ShellScript((), "main")
    stored = {*records.ScriptValues._fields, *records.ScopeValues._fields}
    stored |= {*records.SavedScript._fields, *records.SavedScope._fields, "shells", "captures"}
    derived = {"current", "owner", "process", "server"}
    # These have their initial values in any script that can be saved.
    constant = {"errors", "is_executing", "origin", "output", "view"}
    assert set(vars(script)) - stored == derived | constant
    assert set(vars(ShellProcess())) <= {*records.ShellValues._fields, *records.SavedShell._fields}


def test_the_stored_form_belongs_to_the_compilers_version(update_golden):
    """Before you update the list of a version that has been released, raise COMPILER_VERSION."""
    lines, pending = set(), [records.SavedProgram]
    for name, method in decoding.INSTRUCTIONS.items():
        lines.add(f"{name}: {' '.join(list(inspect.signature(method).parameters)[1:])}".strip())
        pending += get_type_hints(method).values()
    while pending:
        kind = pending.pop()
        pending += get_args(kind)
        if hasattr(kind, "_fields") or hasattr(kind, "__dataclass_fields__"):
            hints = get_type_hints(kind)
            if (line := f"{kind.__name__}: {' '.join(hints)}") not in lines:
                lines.add(line)
                pending += hints.values()
    golden = Path(__file__).with_name(f"compiler-{records.COMPILER_VERSION}.txt")
    text = "".join(f"{line}\n" for line in sorted(lines))
    if update_golden:
        golden.write_text(text)
    assert text == golden.read_text()
