"""What every failed Check of a built-in task must satisfy."""

import re

from kubelab.learn.packs.playing import feedback
from kubelab.learn.packs.results.labels import load_labels
from kubelab.tools.terminal.session import TerminalSession
from kubelab.views.core.controls.pauses import TYPING_SECONDS

MAX_WORDS = 50
# Times and counts, which a command does not print, or which differ between two runs.
VOLATILE = re.compile(
    r"after \d+ m\w+|\d+ of \d+ requests|\d+ (Pending )?(pods?|nodes?|lines?|jobs?|quer(y|ies))\b"
    r"|after `skip \w+`"
)


def assert_one_visible_failure(runner, results):
    """Type the suggested command where the checklist says, and compare it with the reason."""
    goals = feedback.list_goals(runner.item, results, load_labels(runner.item.folder))
    (goal,) = [one for one in goals if one.state == "failed"]
    result, text = results[goals.index(goal)], f"{goal.text}. {goal.reason} {goal.command}"
    print(text)
    assert len(text.split()) <= MAX_WORDS, "too long"
    assert goal.command and not re.search(r"\{\{|jsonpath|\$each", text), "no plain command"
    cluster = result.open_fork() if goal.fork else runner.cluster.fork()
    cluster.run(TYPING_SECONDS)
    session = TerminalSession(cluster)
    session.copy_files(runner.read_manifests())
    output = str(session.run(goal.command))
    assert output.strip(), "no output"
    saw = result.failed.finding.observation
    if access := re.fullmatch(r"“(.+)” for the permission to (\S+ \S+) in namespace (\S+)", saw):
        # `kubectl auth can-i` prints only the answer, so the question must be in the command.
        assert access[1] == output.strip() and f"{access[2]} -n {access[3]} " in goal.command
    elif result.check.look.kind != "rebuild":
        missing = [word for word in list_values(saw) if word.lower() not in output.lower()]
        assert not missing, f"{missing} not in {output!r}"
        assert_counts_match(saw, output)
    if absent := re.match(r"no \w+ (?:.*with the label )?(\S+)", saw):
        namespace = "".join(re.findall(r"in the namespace (\S+)", saw))
        rows = [re.split(r"[ ,]+", row) for row in output.splitlines() if row.startswith(namespace)]
        assert not any(absent[1] in row for row in rows), output


def assert_counts_match(saw, output):
    """Count the rows of the table, which prints no totals."""
    rows = output.splitlines()[1:]
    for count, node in re.findall(r"(\d+) pods? on (node-\d+)", saw):
        assert sum(node in row.split() for row in rows) >= int(count), output
    if jobs := re.match(r"(\d+) jobs?\b", saw):
        assert len(rows) == int(jobs[1]), output
    if queries := re.match(r"(\d+) quer(?:y|ies)\b", saw):
        assert len(output.splitlines()) == int(queries[1]), output


def list_values(saw):
    """Return the quoted words, names, numbers and fields in an observation."""
    if saw.startswith("no "):
        return []
    if saw.startswith("the request fail"):
        return ["curl: ("]
    if " requests fail" in saw:
        # No command counts failed requests, but it shows what happened to the pod.
        return re.findall(r"\w+-\w+-\w{5}", saw)[-1:]
    # A second object only gives the background of what the command shows.
    saw = VOLATILE.sub("", saw.partition(", and deployment ")[0])
    if quoted := re.search("“(.*)", saw):
        return re.findall(r"\w+", re.sub(r"\w*….*|^\d{3} ", "", quoted[1]))
    saw = re.sub(r"\bno [\w.]+|\w*…|\b[A-Z][A-Z()-]+ ", "", saw)
    return [word for word in re.findall(r"[\w-]+", saw) if re.search(r"\d|[A-Z]|x$", word)]
