"""Check types and script commands whose edge cases the built-in packs do not cover."""

from dataclasses import replace

import pytest

from kubelab import Cluster
from kubelab.learn.packs import packs
from kubelab.learn.packs.loading import parser, scripts
from kubelab.learn.packs.loading.source import PackError
from kubelab.learn.packs.playing.feedback import list_goals
from kubelab.learn.packs.playing.stage import Stage
from kubelab.learn.packs.results.labels import load_labels
from kubelab.learn.tasks import selftest


def load_task(folder, check):
    path = folder / "task.yaml"
    path.write_text(f"kind: Task\ntitle: t\ntext: t\nstart: {{nodes: 1}}\nchecks:\n- {check}\n")
    return parser.parse_item(path, "test/task")


def run_check(folder, check, script):
    """Run a script in a new task, and return the check's failure or None."""
    stage = Stage(load_task(folder, check))
    stage.runner.run(scripts.parse(script))
    return stage.run_checks()[0].failed


@pytest.mark.parametrize(
    ("namespace", "rule", "extra"),
    [
        ("default", "--verb=get --resource=pods", None),
        ("default", "--verb=get --resource=pods/exec", "get pods/exec in namespace default"),
        ("default", "--verb=* --resource=pods", "* pods in namespace default"),
        ("default", "--verb=get --resource=secrets --resource-name=a", "get secrets in"),
        ("kube-system", "--verb=get --resource=pods", "get pods in namespace kube-system"),
    ],
)
def test_an_access_limit_reports_extra_permissions(tmp_path, namespace, rule, extra):
    failure = run_check(
        tmp_path,
        "{that: t, access: --as=ann, limit: get pods}",
        f"kubectl create role r -n {namespace} {rule}\n"
        f"kubectl create rolebinding r -n {namespace} --role=r --user=ann",
    )
    assert failure is None if extra is None else extra in failure.saw


@pytest.mark.parametrize(
    ("binding", "extra"),
    [
        ("clusterrolebinding r --clusterrole=cluster-admin", "do anything in every namespace"),
        ("rolebinding r --clusterrole=cluster-admin", "do anything in namespace default"),
        ("clusterrolebinding r --clusterrole=view", "get bindings in every namespace"),
    ],
)
def test_an_access_limit_says_where_a_permission_applies(tmp_path, binding, extra):
    check = "{that: t, access: --as=ann, limit: get pods}"
    failure = run_check(tmp_path, check, f"kubectl create {binding} --user=ann")
    assert failure.saw == f"permission to {extra}"


def test_cannot_fails_when_the_permission_is_granted(tmp_path):
    check = "{that: t, access: --as=ann, cannot: get pods/log}"
    assert run_check(tmp_path, check, "settle") is None
    grant = "kubectl create rolebinding r --clusterrole=view --user=ann"
    assert run_check(tmp_path, check, grant).saw == "yes"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("rule", "other", "holds"),
    [
        ("--verb=get --resource=secrets", "get secret db", False),
        ("--verb=* --resource=pods/log", "get secret db", False),
        ("--verb=get --resource=configmaps", "get secret db", True),
        ("--verb=delete --resource=secrets", "get secret db", True),
        ("--verb=get --resource=secrets", "auth can-i get secret/db --as ann", True),
        ("--verb=get --resource=secrets --resource-name=key", "get secret db --as=ann", False),
    ],
)
def test_cannot_sees_a_grant_for_one_object_that_was_not_asked_for(tmp_path, rule, other, holds):
    checks = "{that: t, access: --as=ann, cannot: 'get secrets,pods/log'}\n"
    grant = (
        f"kubectl create role r {rule} --resource-name=db\n"
        "kubectl create rolebinding r --role=r --user=ann"
    )
    failure = run_check(tmp_path, f"{checks}- {{that: u, kubectl: {other}}}", grant)
    assert failure is None if holds else failure.saw == "yes"


@pytest.mark.slow
def test_failed_requests_count_after_the_load_has_moved_to_another_url(tmp_path):
    check = "{that: t, failed_requests: 0%}"
    app = "kubectl run web --image=nginx --port=80 --expose\nsettle\n"
    bad, good = (f"load http://{host}/ 10\nskip 3s\n" for host in ("missing", "web"))
    assert run_check(tmp_path, check, app + good) is None
    assert "requests fail" in run_check(tmp_path, check, app + bad + good).saw


def test_an_ssh_check_fails_when_the_command_fails_with_output(tmp_path):
    check = "{that: t, ssh: node-1 'cat /root/notes'}"
    assert "No such file" in run_check(tmp_path, check, "settle").saw
    assert run_check(tmp_path, check, "ssh node-1 'touch /root/notes'") is None


@pytest.mark.parametrize(
    ("fields", "message"),
    [
        ("access: ann, can: get pods", "must be impersonation flags"),
        ("access: --as=ann", "needs at least one of"),
        ("access: --as=ann, can: pods", "must be verbs, resources"),
        ("ssh: node-1", "ssh"),
        ('kubectl: "get pods\\nkubectl get nodes"', "a check runs one command"),
        ("kubectl: get pods, most: many", "must be a number or a quantity"),
        ("kubectl: get pods, most: 9e999Ei", "must be a number or a quantity"),
        ("always_ready: web", "must be a label selector"),
        ("not_forced: service/web", "must name a pod"),
    ],
)
def test_an_invalid_check_is_rejected(tmp_path, fields, message):
    with pytest.raises(PackError, match=message):
        load_task(tmp_path, f"{{that: t, {fields}}}")


def test_a_manifest_written_in_a_nodes_shell_starts_and_stops_a_static_pod():
    c = Cluster(nodes=1, dns=False)
    c.settle()
    assert "/etc/kubernetes/manifests" in c.shell("node-1", "cat /var/lib/kubelet/config.yaml")
    manifest = c.kubectl("run web --image=nginx --dry-run=client -o yaml")
    c.shell("node-1", f"cat > /etc/kubernetes/manifests/web.yaml <<EOF\n{manifest}\nEOF")
    c.run(20)
    assert c.get("Pod", "web-node-1")["status"]["phase"] == "Running"
    c.shell("node-1", "rm /etc/kubernetes/manifests/web.yaml")
    c.run(40)
    assert not c.list("Pod", "default")


@pytest.mark.parametrize(("image", "passes"), [("nginx", True), ("nginx:missing", False)])
def test_a_command_without_expectations_must_succeed(tmp_path, image, passes):
    check = "{that: t, kubectl: rollout status deployment/web --timeout=5s}"
    failure = run_check(tmp_path, check, f"kubectl create deployment web --image={image}")
    assert (failure is None) == passes


def test_a_denied_permission_passes_only_if_that_is_expected(tmp_path):
    check = "that: t\n  kubectl: auth can-i get pods --as=ann"
    assert run_check(tmp_path, check, "settle").saw == "no"
    assert run_check(tmp_path, f"{check}\n  says: 'no'", "settle") is None


READY = "that: ready\n  wait: pod/web condition=Ready\n  within: 5"
BAD_IMAGE = "kubectl run web --image=nginx:1.277\nskip 20s"


def test_only_the_first_failure_is_explained_and_later_checks_still_count(tmp_path):
    passing, failing = "that: a\n  kubectl: get nodes", "that: b\n  kubectl: get pod web"
    experiment = f"{passing}\n  after: kubectl cordon node-1"
    item = load_task(tmp_path, "\n- ".join([failing, failing, passing, experiment]))
    results, labels = Stage(item).run_checks(), load_labels(tmp_path)
    assert [one.holds for one in results] == [False, False, True, True]
    assert [one.state for one in list_goals(item, (), labels)] == ["open"] * 4
    goals = list_goals(item, results, labels)
    assert [one.state for one in goals] == ["failed", "open", "met", "open"]
    assert "later copy" in goals[0].note and not list_goals(item, (), labels)[0].note
    assert (goals[0].command, goals[0].fork) == ("kubectl get pod", "")


def test_the_cause_is_named_unless_the_learner_has_to_find_it(tmp_path):
    assert "nginx:1.277" in run_check(tmp_path, READY, BAD_IMAGE).finding.observation
    item = load_task(tmp_path, READY)
    broken = replace(item, start=replace(item.start, script=scripts.parse(BAD_IMAGE)))
    saw = Stage(broken).run_checks()[0].failed.finding.observation
    assert "READY 0/1" in saw and "1.277" not in saw


def test_what_only_the_future_shows_comes_with_its_fork(tmp_path):
    check = "that: runs\n  kubectl: get pod web -o go-template='a {{.status.phase}} pod'"
    script = "kubectl run web --image=busybox --restart=Never -- sleep 20"
    finding = run_check(tmp_path, f"{check}\n  says: a Running pod", script).finding
    assert finding.observation == "a Succeeded pod"
    assert "Succeeded" in str(finding.fork.kubectl(finding.command.removeprefix("kubectl ")))


@pytest.mark.parametrize("after", ["settle", "kubectl delete pods --all"])
def test_a_pod_is_named_only_if_the_learners_cluster_has_it(tmp_path, after):
    check = f"that: runs\n  after: {after}\n  wait: deployment/web condition=Available"
    script = "kubectl create deployment web --image=nginx:1.277\nskip 20s"
    saw = run_check(tmp_path, f"{check}\n  report: pods -l app=web", script).finding.observation
    who = "pod web-" if after == "settle" else "a new pod of web:"
    assert saw.startswith(f"a problem with {who}")


def test_a_higher_age_alone_needs_no_fork(tmp_path):
    check = "that: two\n  kubectl: get pods --no-headers\n  count: 2"
    finding = run_check(tmp_path, check, "kubectl run web --image=nginx\nskip 20s").finding
    assert (finding.observation, finding.fork) == ("“web 1/1 Running 0 25s”", None)


def test_a_command_for_a_fork_that_cannot_be_opened_is_only_quoted(tmp_path):
    item = load_task(tmp_path, "that: t\n  after: kubectl create ns a\n  kubectl: get cm b -n a")
    (goal,) = list_goals(item, Stage(item).run_checks(), load_labels(tmp_path), opens_forks=False)
    assert (goal.command, goal.fork) == ("", "")
    assert goal.reason.endswith("It looked with `kubectl get configmap -A`.")


@pytest.mark.parametrize("namespace", ["", "default/"])
def test_await_probes_finds_pods_by_a_label_with_a_prefix(tmp_path, namespace):
    stage, label = Stage(load_task(tmp_path, READY)), "app.kubernetes.io/name=web"
    script = f"kubectl run web --image=nginx -l {label}\nawait_probes {namespace}{label}"
    stage.runner.run(scripts.parse(script))
    assert "Running" in stage.runner.kubectl("get pod web")[1]


def test_each_word_is_tried_on_its_own_fork(tmp_path):
    check = "that: t\n  after: kubectl create cm $each\n  kubectl: get cm -o name\n  count: 2"
    assert run_check(tmp_path, f"{check}\n  each: a b", "") is None
    failure = run_check(tmp_path, f"{check}\n  lacks: /b\n  each: a b", "")
    assert failure.finding.steps == ("kubectl create cm b",)


@pytest.mark.parametrize(
    "line",
    [
        "report: pods {a}",
        "report: pods {.a[}",
        "report: pods {A} {.b}",
        "report: pods,services {STATUS}",
        "report: pods --raw /version",
        "each: a",
        "after: await_probes",
    ],
)
def test_a_mistake_in_a_field_of_format_4_is_located(tmp_path, line):
    with pytest.raises(PackError, match=r"task\.yaml:9"):
        load_task(tmp_path, f"{READY}\n  {line}")


@pytest.mark.parametrize(
    ("arguments", "fields", "evidence"),
    [
        ("--image=nginx:nope", "", "nginx:nope"),
        ("--image=busybox -- sh -c 'echo no database; exit 1'", "", "no database"),
        ("--image=busybox -- true", "{RESTARTS}", "Restart Count"),
        ("--image=nginx", "{.spec.containers[*].image}", "image: nginx"),
    ],
)
def test_the_suggested_command_works_in_another_namespace(tmp_path, arguments, fields, evidence):
    check = (
        f"that: t\n  kubectl: get pods -n shop -o name\n  count: 2\n  report: pods -n shop {fields}"
    )
    stage = Stage(load_task(tmp_path, check))
    script = f"kubectl create namespace shop\nsettle\nkubectl run web -n shop {arguments}\nskip 30s"
    stage.runner.run(scripts.parse(script))
    command = stage.run_checks()[0].failed.finding.command
    assert evidence in str(stage.runner.cluster.terminal(command)), command


@pytest.mark.parametrize(
    ("fields", "saw"),
    [
        (
            "kubectl: get ns default -o jsonpath={.status.phase}",
            "namespace default with phase Active",
        ),
        ("kubectl: get nodes -o jsonpath={.items[*].spec.unschedulable}", "no unschedulable"),
        ("kubectl: get deploy a -n default", "no deployment a"),
        ("after: kubectl label cronjob a b=c\n  kubectl: get jobs", "no cronjob a"),
        (
            "kubectl: get ns default kube-system --no-headers -o custom-columns=A:.status.phase",
            "2 lines that say “Active”",
        ),
    ],
)
def test_a_check_without_a_report_says_what_its_output_means(tmp_path, fields, saw):
    finding = run_check(tmp_path, f"that: t\n  {fields}\n  says: x", "settle").finding
    assert (finding.observation, finding.fork) == (saw, None)
    assert finding.command.startswith("kubectl get ")


@pytest.mark.parametrize(
    "flag", ["-n red", "-nred", "-n=red", "--namespace red", "--namespace=red"]
)
@pytest.mark.parametrize(
    "form", ["{flag} {what} {rest}", "{what} {flag} {rest}", "{what} {rest} {flag}"]
)
@pytest.mark.parametrize(
    ("kind", "rest"), [("wait", "condition=Available"), ("same", "{.spec.replicas}"), ("same", "")]
)
def test_a_namespace_flag_means_the_same_as_a_namespace_in_the_name(
    tmp_path, flag, form, kind, rest
):
    def parse(text):
        return load_task(tmp_path, f"{{that: t, {kind}: '{text.strip()}'}}").checks[0].look

    text = form.format(flag=flag, what="deployment/api", rest=rest)
    assert parse(text) == parse(f"deployment/red/api {rest}")


@pytest.mark.parametrize(
    ("check", "problem"),
    [
        ("same: deployment api -n red", "`same` must name an object"),
        ("wait: deployment -n red condition=Available", "an object and a condition"),
        (
            "kubectl: get pod a -o jsonpath={.status.phase}",
            "quotes around a text that contains `{`",
        ),
    ],
)
def test_a_check_that_cannot_be_read_says_why(tmp_path, check, problem):
    with pytest.raises(PackError) as error:
        load_task(tmp_path, f"{{that: t, {check}}}")
    assert problem in str(error.value)


@pytest.mark.parametrize(
    ("kind", "text"),
    [
        ("same", "deployment/api -o jsonpath={.spec.replicas}"),
        ("same", "deployment/red/api -n blue {.spec.replicas}"),
        ("same", "deployment/api -A"),
        ("same", "deployment/api -n"),
        ("wait", "deployment/api -n red"),
        ("wait", "deployment/red/api -n blue condition=Available"),
    ],
)
def test_a_released_check_with_a_stray_flag_still_loads_as_written(tmp_path, kind, text):
    what = load_task(tmp_path, f"{{that: t, {kind}: '{text}'}}").checks[0].look.what
    assert (what if kind == "wait" else " ".join(what[0])) == text


@pytest.mark.slow
def test_the_self_test_names_a_flag_that_same_ignores(tmp_path):
    load_task(tmp_path, "{that: t, same: [node/node-1 -o yaml, service/kubernetes -n default]}")
    report = selftest.check_item(*packs.resolve_location(str(tmp_path / "task.yaml")), seeds=1)
    (remark,) = report.remarks
    assert remark.startswith("`same: node/node-1 -o yaml` ignores its flag")


@pytest.mark.slow
def test_checks_with_a_namespace_flag_see_their_objects(tmp_path):
    scale = "kubectl scale deployment coredns -n kube-system --replicas=0"
    for check in (
        "same: deployment/coredns -n kube-system",
        "wait: 'deployment/coredns -n kube-system jsonpath={.spec.replicas}=2'",
    ):
        assert run_check(tmp_path, f"{{that: t, {check}}}", "settle") is None
        assert "NotFound" not in run_check(tmp_path, f"{{that: t, {check}}}", scale).saw


IS_READY = "jsonpath={.status.containerStatuses[0].ready}"


@pytest.mark.slow
@pytest.mark.parametrize(
    "asks",
    [
        "wait: pod/w condition=Ready",
        f"kubectl: 'get pod w -o {IS_READY}', says: 'true'",
        "kubectl: exec w -- true",
    ],
)
@pytest.mark.parametrize("seconds", [10, 30, 45, 100, 149, 160, 9999])
def test_a_check_with_for_notices_every_crash(tmp_path, asks, seconds):
    script = f"kubectl run w --image=busybox -- sh -c 'sleep {seconds}; exit 1'"
    failure = run_check(tmp_path, f"{{that: t, {asks}, for: 125s}}", script)
    assert (failure is None) == (seconds > 155)
    assert failure is None or " of 125 seconds" in failure.looked_at


def test_a_wait_with_for_may_begin_late(tmp_path):
    after = "after: kubectl run w --image=nginx"
    check = f"{{that: t, {after}, wait: pod/w condition=Ready, for: 1h}}"
    assert run_check(tmp_path, check, "") is None


WEB = (
    "kubectl create deployment web --image=nginx\\nkubectl expose deployment web --port=80\\nsettle"
)
OUTAGE = (
    "kubectl scale deployment web --replicas=0\nskip 20s\nkubectl scale deployment web --replicas=1"
)
HABITS = (
    "",
    "load http://web/ 100\nskip 2m\nstop_load",
    "load http://web/ 100\nskip 1m",
    "load http://web:81/ 20\nskip 10s",
    "load http://web:81/ 20 mine\nskip 10s",
)


def run_load_task(folder, setup, check, script):
    path = folder / "task.yaml"
    start = f'start: {{nodes: 1, do: "{WEB}\\n{setup}"}}'
    path.write_text(f"kind: Task\ntitle: t\ntext: t\n{start}\nchecks:\n- {check}\n")
    stage = Stage(parser.parse_item(path, "test/task"))
    stage.runner.run(scripts.parse(script))
    return stage.run_checks()[0].failed


@pytest.mark.slow
@pytest.mark.parametrize("habit", HABITS)
@pytest.mark.parametrize("name", ["", "probe"])
@pytest.mark.parametrize("replicas", [0, 1])
def test_a_check_counts_only_its_own_requests(tmp_path, habit, name, replicas):
    scale = f"kubectl scale deployment web --replicas={replicas}"
    after = f'"load http://web/ 20 {name}\\nskip 2s\\n{scale}\\nskip 10s"'
    check = f"{{that: t, after: {after}, failed_requests: 5%}}"
    assert (run_load_task(tmp_path, "", check, habit) is None) == bool(replicas)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("script", "saw"),
    [
        ("load http://web:81/ 20\nskip 10s", None),
        ("load http://web/ 20 users\nskip 10s", None),
        (f"load http://web/ 500\n{OUTAGE}", "requests fail"),
        (f"stop_load\n{OUTAGE}\nsettle\nload http://web/ 20 users", "stopped or changed"),
    ],
)
def test_a_check_counts_only_the_setups_requests(tmp_path, script, saw):
    check = "{that: t, failed_requests: 5%}"
    failure = run_load_task(tmp_path, "load http://web/ 20 users", check, script)
    assert failure is None if saw is None else saw in failure.saw


@pytest.mark.slow
def test_a_task_can_ask_for_a_load(tmp_path):
    check, load = "{that: t, failed_requests: 0%}", "load http://web/ 5"
    assert run_load_task(tmp_path, "", check, load) is None
    assert run_load_task(tmp_path, "", check, "") is not None


@pytest.mark.slow
def test_a_load_that_the_task_has_not_asked_for_fails_no_check(tmp_path):
    check = "{that: t, after: skip 1m, kubectl: top pods --no-headers, matches: ' \\dm '}"
    assert run_load_task(tmp_path, "", check, "load http://web/ 500\nskip 30s") is None
    assert run_load_task(tmp_path, "load http://web/ 500", check, "") is not None
    assert run_load_task(tmp_path, "load http://web/ 500", check, "stop_load") is None


@pytest.mark.parametrize(("hard", "holds"), [("pods=4", True), ("pods=5", False), ("cpu=1", False)])
def test_a_limit_that_is_not_set_is_not_at_most_anything(tmp_path, hard, holds):
    check = "{that: t, kubectl: 'get quota q -o jsonpath={.spec.hard.pods}', most: 4}"
    assert (run_check(tmp_path, check, f"kubectl create quota q --hard={hard}") is None) == holds
