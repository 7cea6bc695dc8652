"""The interactive session, as the playground and the widget use it."""

import json

import pytest

from kubelab import views

PROMPT = "learner@kubelab:~$ "


def type_line(session, line, seconds=1):
    session.feed(line)
    session.advance(seconds)
    return session.poll()


def test_a_prompt_never_overwrites_output(c):
    update = type_line(c.terminal_session, "printf abc")
    assert (update.output, update.prompt) == (f"{PROMPT}printf abc\nabc\n", PROMPT)
    assert type_line(c.terminal_session, "cat <<E").prompt == "> "


def test_a_watch_streams_through_a_pipe_until_ctrl_c(c):
    session = c.terminal_session
    assert type_line(session, "k get po -w | grep late | awk '{print $3}'").prompt is None
    c.kubectl("run late --image=nginx")
    session.advance(100)
    assert session.poll().output.endswith("ContainerCreating\nRunning\n")
    session.interrupt()
    update = session.poll()
    assert (update.output, update.prompt, update.status) == ("^C\n", PROMPT, 130)
    assert c.world.components["you"].streams == {}


def test_exec_shows_the_pods_prompt_and_passes_on_ctrl_c(c):
    session = c.terminal_session
    assert type_line(session, "k exec -it box -- sh").prompt == "/ # "
    assert type_line(session, "sleep 100").prompt is None
    session.interrupt()
    session.advance(1)
    assert type_line(session, "echo $?").output == "^C\n/ # echo $?\n130\n"
    session.end_input()
    session.advance(1)
    assert session.poll().prompt == PROMPT


@pytest.mark.parametrize("leave", ["exit", "Ctrl-D"])
@pytest.mark.parametrize(
    "shell", ["k exec -it box -- sh", "k run -it --rm once --image=busybox -- sh", "ssh node-1"]
)
def test_a_line_typed_right_after_leaving_a_remote_shell_is_not_lost(c, shell, leave):
    session = c.terminal_session
    session.feed(shell)
    session.advance(15)
    assert session.poll().prompt not in (None, PROMPT)
    if leave == "exit":
        session.feed("exit")
    else:
        session.end_input()
    session.feed("k edit deploy web")
    session.advance(60)
    assert "name: web" in session.poll().editor.text


def test_kubectl_edit_reopens_the_editor_after_a_mistake(c):
    session = c.terminal_session
    text = type_line(session, "k edit deploy web").editor.text
    session.close_editor(text.replace("  replicas: 1", "  replicas: -1", 1))
    session.advance(1)
    text = session.poll().editor.text
    assert "was not valid" in text
    session.close_editor(text.replace("replicas: -1", "replicas: 2"))
    session.advance(1)
    assert session.poll().output == "deployment.apps/web edited\n"
    assert c.get("deployment/web")["spec"]["replicas"] == 2


@pytest.mark.parametrize("login", ["true", "ssh node-1"])
def test_the_editor_saves_or_discards_a_file(c, login):
    session = c.terminal_session
    type_line(session, login)
    for before, saved in (("", "one"), ("one\n", None)):
        assert type_line(session, "vi a.txt").editor.text == before
        session.close_editor(saved)
        session.advance(1)
    assert type_line(session, "cat a.txt").output.endswith("cat a.txt\none\n")


@pytest.mark.parametrize(
    ("line", "start", "candidates"),
    [
        ("kubec", 0, ["kubectl"]),
        ("ls; kg deploy w", 14, ["web"]),
        ("k logs b", 7, ["box"]),
        ("k apply -f ap", 11, ["app/"]),
        ("cat app/", 4, ["app/pod.yaml"]),
        ("ssh n", 4, ["node-1", "node-2"]),
        ("echo $HOM", 5, ["$HOME"]),
    ],
)
def test_completion(c, line, start, candidates):
    c.terminal("alias kg='k get'", files={"app/pod.yaml": ""})
    assert c.terminal_session.complete(line) == (start, candidates)


def test_a_replay_gives_the_same_events_however_time_was_divided(c):
    twin, session = c.fork(), c.terminal_session
    lines = ["k port-forward svc/web 8080:80 &", "k get po -w &", "k scale deploy web --replicas=2"]
    lines += ["while true; do curl -s localhost:8080 | wc -l; sleep 0.3; done"]
    for line in lines:
        session.feed(line)
        for _ in range(97):
            session.advance(0.0131)
    session.interrupt()
    session.open_page("localhost:8080")
    session.advance(3)
    twin.terminal_session.replay(json.loads(json.dumps(session.inputs)), session.elapsed_ns)
    assert twin.terminal_session.poll().output == session.poll().output
    assert list(twin.trace[-500:]) == list(c.trace[-500:])


@pytest.mark.parametrize("inputs", ["x", [[1, "run", ""]], [[10**30, "line", "ls"]], [None]])
def test_a_damaged_log_is_refused(c, inputs):
    with pytest.raises(ValueError, match=r"must be|up to"):
        c.terminal_session.replay(inputs)


def test_a_fork_continues_a_waiting_pipeline_on_its_own(c):
    type_line(c.terminal_session, "k get po -w -o name | sed s/pod.// | cat")
    twin = c.fork()
    twin.kubectl("run late --image=nginx")
    for cluster in (c, twin):
        cluster.terminal_session.advance(1)
    assert twin.terminal_session.poll().output.startswith("late\n")
    assert c.terminal_session.poll().output == ""


def test_rewinding_stops_the_commands_and_keeps_the_files(c):
    mark, session = c.trace[-1], c.terminal_session
    type_line(session, "echo a > f; k get po -w")
    c.rewind(mark)
    assert type_line(session, "cat f").output.endswith(f"was rewound\n{PROMPT}cat f\na\n")


def test_the_preview_cannot_leave_its_frame(c):
    page = (
        '<meta http-equiv=refresh content="0;url=//x"><link rel=stylesheet href=a.css><a '
        "target=_self>"
    )
    c.terminal(
        "for f in *; do k exec -i deploy/web -- tee /usr/share/nginx/html/$f < $f; done",
        files={"index.html": page, "a.css": "h1 {color: red}"},
    )
    session = c.terminal_session
    html = session.open_page(session.list_urls()[0]).html
    assert html.index("default-src 'none'") < html.index("<style>h1 {color: red}</style>")
    assert "<meta http-equiv=refresh" not in html
    assert " target=_self" not in html
    assert session.open_page("localhost:1").error.startswith("Failed to connect")


def test_extra_commands_take_part_in_pipelines(c):
    c.terminal_session.commands["shout"] = lambda args, stdin: (stdin.upper() + args[0], 3)
    assert c.fork().terminal("echo a | shout b; echo $?") == "A\nb\n3\n"


def test_the_widget_shares_the_session_and_restores_its_screen(c):
    c.terminal("x=5")
    view = views.terminal(c)
    assert (
        view.handle({"type": "line", "text": "echo $x; k get ns default -o name"})["prompt"] is None
    )
    assert view.handle({"type": "tick", "seconds": 1})["output"] == "namespace/default\n"
    assert view.handle({"type": "tick", "seconds": "x"})["output"].startswith("kubelab: ")
    assert "\n5\nnamespace/default\n" in view.handle({"type": "open"})["output"]


def test_time_runs_its_command_and_says_that_it_measures_nothing(c):
    output = type_line(c.terminal_session, "time expr 6 + 7").output
    assert "kubelab: time is not simulated" in output
    assert output.endswith("13\n")
