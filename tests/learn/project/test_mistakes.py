"""One typical mistake in the reference files gets one short, true failure and a way to see it.

The mistakes are generated from the lines that each part adds to the previous part's files: a value
is mistyped, a key is misspelled, or a line is left out together with what is indented under it.
"""

import difflib
import random
import re
from contextlib import suppress
from functools import cache

import pytest

from kubelab.learn.packs import packs
from kubelab.learn.packs.playing import checks, folders
from kubelab.learn.packs.playing.runner import CommandFailedError
from kubelab.learn.packs.playing.stage import Stage
from tests.support.checklist import assert_one_visible_failure
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

PACK, SEED = packs.load_pack("project"), 7
ITEMS = {name: packs.load_item(PACK, name, SEED) for name in PACK.order}
# These changes leave a solution that does what the part asks.
HARMLESS = re.compile(
    r"mistype (name: (nginx|whoami)|maxSkew|seconds|image: traefik|.*not-a-real-key)| path: /$"
    r"|^deployment .*(omit ports|containerPort)|^backend .*replicas|^finale .*mistype replicas"
    r"|^finale .*(omit (topologySpread|labelSelector|matchLabels)| app:)|omit nodeTaintsPolicy"
)


def count_indent(line):
    return 0 if line == "---" else len(line) - len(line.lstrip(" -"))


def iter_changes(lines, at):
    line, end = lines[at], at + 1
    while end < len(lines) and count_indent(lines[end]) > count_indent(line):
        end += 1
    if line.lstrip()[0] != "-":
        yield "omit", lines[:at] + lines[end:]
    if number := re.search(r'(?<=[ "])\d+', line):
        mistyped = line.replace(number[0], str(int(number[0]) + 1))
    else:
        mistyped = re.sub(r"([\w/])([:;]?)$", r"\1x\2", line)
    if mistyped != line:
        yield "mistype", [*lines[:at], mistyped, *lines[at + 1 :]]


def iter_mistakes(part):
    item = ITEMS[part]
    for path, text in item.solution_files.items():
        if part == "pod" and path == "shop/config.yaml":
            continue
        earlier = item.previous.solution_files.get(path, "") if item.previous else ""
        lines = text.splitlines()
        matcher = difflib.SequenceMatcher(None, earlier.splitlines(), lines)
        for tag, _, _, first, last in matcher.get_opcodes():
            for at in range(first, last) if tag != "equal" else ():
                for how, changed in iter_changes(lines, at):
                    name = f"{part} {path[5:]}:{at + 1} {how} {lines[at].strip(' -')}"
                    yield pytest.param(part, name, {path: "\n".join(changed) + "\n"}, id=name)


def list_cases():
    cases = []
    for part in PACK.order:
        mistakes = list(iter_mistakes(part))
        random.Random(part).shuffle(mistakes)
        cases += mark_others(mistakes, "sweep", keep=2)
    return cases


@cache
def open_stage(part):
    stage = Stage(ITEMS[part], SEED)
    if stage.item.previous:
        folders.apply_manifests(stage.runner, stage.item.previous.solution_files)
        stage.cluster.settle()
    return stage


def apply(part, changed):
    """Return a runner on which a student has done the part, with some other files."""
    runner, app = open_stage(part).fork(), ITEMS[part].names["app"]
    if part == "deployment":
        runner.kubectl(f"delete pod {app}")
    with suppress(CommandFailedError):
        folders.apply_manifests(runner, ITEMS[part].solution_files | changed)
    if part == "backend":
        runner.kubectl(f"rollout restart deployment {app}")
    return runner


def check_until_failure(part, runner):
    results = []
    for result in checks.iter_checks(runner, open_stage(part).before):
        results.append(result)
        if not result.holds:
            break
    return results


@pytest.mark.parametrize(("part", "name", "changed"), list_cases())
def test_a_mistake_gets_one_failure_that_its_command_shows(part, name, changed):
    runner = apply(part, changed)
    results = check_until_failure(part, runner)
    assert results[-1].holds == bool(HARMLESS.search(name))
    if not results[-1].holds:
        assert_one_visible_failure(runner, results)


def change_deployment(part, old, new):
    text = ITEMS[part].solution_files["shop/deployment.yaml"]
    changed = re.sub(old, new, text, count=1, flags=re.S)
    assert changed != text
    return apply(part, {"shop/deployment.yaml": changed})


@pytest.mark.parametrize("period", mark_others([60, 45, 120], "sweep", keep=1))
def test_a_slow_readiness_probe_is_right(period):
    runner = change_deployment(
        "probes", "readinessProbe:", rf"\g<0>\n          periodSeconds: {period}"
    )
    assert check_until_failure("probes", runner)[-1].failed is None


@pytest.mark.parametrize(("delay", "period"), mark_others([(30, 60), (600, 10)], "sweep", keep=1))
def test_a_slow_liveness_probe_on_a_closed_port_is_wrong(delay, period):
    timing = f"initialDelaySeconds: {delay}, periodSeconds: {period}"
    probe = f"livenessProbe: {{httpGet: {{port: 81}}, {timing}}}"
    runner = change_deployment("probes", r"livenessProbe:.*?port: \d+", probe)
    results = check_until_failure("probes", runner)
    assert_one_visible_failure(runner, results)
    assert "port 81" in results[-1].failed.finding.observation


def test_a_liveness_probe_without_http_is_reported_with_its_port():
    probe = "livenessProbe: {tcpSocket: {port: 81}, periodSeconds: 60}"
    runner = change_deployment("probes", r"livenessProbe:.*?port: \d+", probe)
    assert "port 81" in check_until_failure("probes", runner)[-1].failed.finding.observation


@pytest.mark.parametrize("seconds", mark_others([0, 45, 75, 150, 400], "sweep", keep=2))
def test_a_liveness_probe_that_keeps_restarting_the_pods_fails_the_first_goal(seconds):
    probe = "livenessProbe: {httpGet: {port: 80}}"
    runner = change_deployment("probes", r"livenessProbe:.*?port: \d+", probe)
    runner.cluster.run(seconds)
    [result] = check_until_failure("probes", runner)
    assert_one_visible_failure(runner, [result])
    assert re.search("liveness probe.*80", result.failed.finding.observation)


def observe_failure(part, runner):
    results = check_until_failure(part, runner)
    assert_one_visible_failure(runner, results)
    return results[-1].failed.finding.observation


def test_a_misspelled_image_is_the_only_value_reported():
    text = ITEMS["pod"].solution_files["shop/pod.yaml"].replace("nginx:1.27", "ngnix:1.27")
    assert observe_failure("pod", apply("pod", {"shop/pod.yaml": text})).endswith(
        "with image ngnix:1.27"
    )


def test_the_file_of_a_deleted_pod_is_named():
    runner = apply("deployment", {"shop/old.yaml": ITEMS["pod"].solution_files["shop/pod.yaml"]})
    runner.kubectl(f"delete pod {runner.item.names['app']}")
    assert "shop/old.yaml still defines pod" in observe_failure("deployment", runner)


def test_a_liveness_probe_on_the_readiness_path_is_reported_as_a_restart():
    saw = observe_failure("probes", change_deployment("probes", "path: /\n", "path: /ready\n"))
    assert "was restarted, and its liveness probe asks for /ready" in saw and "httpGet" not in saw


@pytest.mark.parametrize("part", ["service", "backend"])
def test_a_forgotten_target_port_is_explained(part):
    path = f"shop/{part}.yaml"
    text = re.sub(r" *targetPort: .*\n", "", ITEMS[part].solution_files[path])
    assert "where nothing is listening" in observe_failure(part, apply(part, {path: text}))


def test_a_service_that_has_recovered_leads_to_the_pod_that_it_lost():
    saw = observe_failure("finale", open_stage("finale").fork())
    assert f"had no endpoints after losing pod {ITEMS['finale'].names['backend']}-" in saw


def test_a_named_port_that_is_open_is_not_blamed_for_a_failing_probe():
    text = ITEMS["probes"].solution_files["shop/deployment.yaml"]
    text = re.sub(r"containerPort: \d+", r"{\g<0>, name: web}", text)
    text = re.sub(r"( +)port: \d+", r"\1port: web\n\1scheme: HTTPS", text, count=1)
    results = check_until_failure("probes", apply("probes", {"shop/deployment.yaml": text}))
    finding = results[-1].failed.finding
    assert "probe" in finding.observation and not finding.cause
