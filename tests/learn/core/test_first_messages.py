"""After a beginner's mistake in a lesson's task, the first message names it."""

import pytest

from kubelab import learn
from kubelab.api import kinds
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

BIND_BEN = "create rolebinding ben -n sales --clusterrole=edit --user=ben"
BIND_APP = "create rolebinding app -n sales --role=reader --serviceaccount=sales:dashboard"
ROLE = "create role reader -n sales --verb=get,list --resource=pods"
QUOTA = "create quota share -n sales --hard=pods=5"
LEVEL = "label namespace sales pod-security.kubernetes.io/enforce=baseline"
SOLUTION = (
    BIND_BEN,
    "create serviceaccount dashboard -n sales",
    "set serviceaccount deployment dashboard dashboard -n sales",
    *(ROLE, BIND_APP, LEVEL, QUOTA),
)
# A line of the solution, the part of it that goes wrong, and what Check then says.
ACCEPTED_MISTAKES = [
    (BIND_BEN, "--clusterrole", "--role", "edit is a ClusterRole, which needs `--clusterrole`."),
    (BIND_BEN, " -n sales", "", "RoleBinding ben is in the namespace default"),
    (BIND_APP, "--role", "--clusterrole", "reader is a Role, which needs `--role`."),
    (BIND_APP, "serviceaccount=sales:", "user=", "names the user dashboard, not the Service"),
    (BIND_APP, "=sales:", "=default:", "names the ServiceAccount default:dashboard, not"),
    (ROLE, " -n sales", "", "Role reader is in the namespace default."),
    (QUOTA, " -n sales", "", "ResourceQuota share is in the namespace default."),
    (LEVEL, "baseline", "privileged", "That level allows every pod"),
    (LEVEL, "baseline", "restricted", "also refuses most ordinary pods"),
]
REFUSED_MISTAKES = {
    "set serviceaccount deployment dashboard dashboard": "in another namespace. Use `-n sales`.",
    "logs deploy/dashboard -n default": "in another namespace. Use `-n sales`.",
    ROLE.replace("sales", "sale"): "Did you mean sales?",
    "label sales team=a": "`namespace/sales`",
    "get deploymnets": "Write deployments instead",
    "cordon node1": "Did you mean node-1?",
    "drain node node-1": "Leave out `node`",
    "logs deployment dashboard -n sales": "`deployment/dashboard`",
    "drain node-1 --timeout=120": "--timeout=120s",
    "rollout rollback deployment/dashboard": "Use `kubectl rollout undo`",
    "create deploymnet a --image=nginx": "Use `kubectl create deployment`",
    "remove pod a": "Use `kubectl delete`",
    QUOTA.replace("pods", "pod"): "A quota cannot count pod. It has names such as pods",
    f"{BIND_BEN}; kubectl {BIND_BEN}": "Type `kubectl delete rolebinding ben -n sales` first.",
}
WITHOUT_ADVICE = [
    "create serviceaccount a --port=80",
    "get node node-2",
    "get certificates",
    "rollout nonsense",
    *(f"get {kind.plural} nothing" for kind in kinds.ALL),
]


def enter(task, line):
    task.journal.type("feed", f"kubectl {line}")
    return task.journal.last_output


@pytest.mark.parametrize(
    ("line", "right", "wrong", "message"), mark_others(ACCEPTED_MISTAKES, "sweep", keep=3)
)
def test_check_names_a_mistake_that_kubectl_has_accepted(line, right, wrong, message):
    task = learn.challenge("ops-access/team")
    lines = [one.replace(right, wrong) if one == line else one for one in SOLUTION]
    enter(task, "; kubectl ".join(lines))
    assert message in task.check().plain()


def test_a_refused_command_gets_its_remedy_only_if_one_is_likely():
    shell = learn.challenge("ops-access/team").cluster.fork().terminal_session

    def find_advice(line):
        shell.type_and_wait(f"kubectl {line}\n")
        return shell.poll().output.partition("\nkubelab: ")[2]

    for line, remedy in REFUSED_MISTAKES.items():
        assert remedy in find_advice(line), line
    for line in WITHOUT_ADVICE:
        assert not find_advice(line), line


def test_a_closed_port_names_the_pods_that_the_service_selects():
    task = learn.challenge("kube-proxy/connect")
    enter(task, "kubectl expose deployment shop --name=api --port=80 --target-port=8080")
    assert "selects the pods with app=shop, which listen on 80" in task.check().plain()


def test_verbs_without_commas_are_shown_with_them():
    task = learn.challenge("ops-access/team")
    task.journal.type(
        "feed", "kubectl create role r -n sales --verb=get list watch --resource=pods"
    )
    assert "--verb=get,list,watch" in task.journal.last_output


def test_the_hint_of_a_goal_that_is_met_gives_way_to_the_next():
    task = learn.challenge("ops-access/team")
    enter(task, "kubectl create serviceaccount dashboard -n sales")
    assert "--clusterrole=edit" in task.hint().plain()
    enter(task, BIND_BEN)
    task.hint()
    (hint,) = task.get_state()["hints"]
    assert "kubectl set serviceaccount" in hint
