"""A wrong kubectl command keeps its real error, and gets its remedy below that."""

import pytest

from kubelab import views
from kubelab.tools.kubectl.errors import KubectlError
from tests.support.page import Page
from tests.support.tiers import mark_others

CREATE = "create deployment api --image=nginx"
SAVE = "> a.yaml; kubectl apply -f a.yaml"


def patch(text, where="{}"):
    return f"patch deployment web -p '{where.replace('{}', text)}'"


def patch_pod_spec(text):
    return patch(text, '{"spec": {"template": {"spec": {}}}}')


MISTAKES = {
    patch(
        '{"spec": {"nodeSelector": {"a": "b"}}}'
    ): "nodeSelector belongs under spec.template.spec",
    f"{CREATE} -e A=b": "add `env` afterward",
    f"{CREATE} --dry-run=client {SAVE}": "kubectl's reply, not a manifest. Run that command again "
    "with `-o yaml`",
    f"{CREATE} {SAVE}": "again with `--dry-run=client -o yaml`",
    f"{CREATE} --dry-run=client > a.yaml; echo 'env: []' >{SAVE}": "holds kubectl's reply",
    f"get pods {SAVE}": "holds kubectl's table",
    f"version > /dev/null; echo docker run nginx {SAVE}": "This is a command",
    f"{CREATE} -p 80:80": "A Service publishes a port",
    f"{CREATE} --port=80:80": "only the container's port",
    f"{CREATE} --replica=2": "Write --replicas instead",
    f"{CREATE} --dry-run client": "with an equals sign",
    "create deployment api nginx": "NAME --image=image",
    "create service api --tcp=80": "its type before its name: clusterip",
    "create secret db --from-literal=a=b": "its type before its name: generic.",
    "create service clusterip api --port=80": "--tcp=PORT:TARGET_PORT",
    "expose deployment web --targetPort=80": "Write --target-port instead",
    "expose deployment web": "`kubectl edit service web`, or delete it first",
    "apply app/": "`kubectl apply -f app/`",
    "version > /dev/null; mkdir app; touch app/web.yaml; kubectl apply -f web.yml": "app/web.yaml?",
    "scale web --replicas=2": "`deployment/web` or `service/web`",
    "logs web": "write `deployment/web`",
    "logs coredns": "write `deployment/coredns -n kube-system`",
    "logs web-75675f5897-7ci7o": "of web is `web-",
    "describe pod web-2035384211-qqcnn": "of web is `web-",
    "exec web-xxxxxxxxxx-xxxxx -- ls": "of web is `web-",
    "logs coredns-5d78c9869d-abcde": " -n kube-system`",
    "logs kubernetes-bootcamp-5c69669756-hz8f2": "`kubectl get pods` lists yours",
    "delete pod web": "`kubectl get pods` lists them",
    "set image deployment/web web=nginx:1.28": "name of a container: nginx.",
    patch('{"spec": {"replica": 2}}'): "Write replicas instead",
    patch("spec: {tolerations: []}"): "belongs under spec.template.spec",
    patch('{"spec": {"replicas": "2"}}'): "without quotes",
    patch('{"spec": {"replicas": 2}'): "has 2 { but 1 }",
    patch("{spec:{replicas:2}}"): "not valid JSON",
    patch('[{"op": "add", "path": "/spec/dnsConfig", "value": {}}]')
    + " --type=json": "belongs under spec.template.spec",
    patch_pod_spec('{"replicas": 2}'): "replicas belongs under spec.",
    patch_pod_spec('{"nodeSelector": "a=b"}'): '`{"KEY": "VALUE"}`',
    patch_pod_spec('{"tolerations": {"key": "a"}}'): '`[{"key": …',
    patch_pod_spec('{"tolerations": [{"key": "a=b"}]}'): "Its key is a, and its value b",
    patch_pod_spec('{"containers": [{"name": "web"}]}'): 'needs the "name"',
    patch_pod_spec('{"dnsConfig": {"options": [{"value": 2}]}}'): '`"value": "2"`',
    """patch pod box -p '{"spec": {"nodeSelector": {"a": "b"}}}'""": "patch that instead",
}
WITHOUT_ADVICE = [
    patch('{"spec": {"replicas": 2}}'),
    "logs nothing",
    "logs web-cache",
    "logs web-backend-redis",
    "logs web-3",
    "get nothing",
    "get pods --nonsense",
    "apply -f nothing.yaml",
    "create namespace default",
    "patch nothing x -p '[1, [], {\"value\": 1}]'",
]


def enter(c, line):
    shell = c.terminal_session
    shell.type_and_wait(f"kubectl {line}\n")
    return shell.poll().output


@pytest.mark.parametrize("line", mark_others(MISTAKES, "slow", keep=3))
def test_the_remedy_follows_kubectls_own_message(c, line):
    *before, last = [one for one in enter(c, line).splitlines() if not one.endswith("$ ")]
    assert last.startswith("kubelab: ") and MISTAKES[line] in last
    assert before and "kubelab: " not in "".join(before)


@pytest.mark.slow
@pytest.mark.parametrize("line", WITHOUT_ADVICE)
def test_nothing_is_added_without_a_likely_remedy(c, line):
    assert "kubelab: " not in enter(c, line)


@pytest.mark.slow
def test_a_script_gets_no_remedy(c):
    assert "kubelab: " not in c.terminal_session.run(f"kubectl {CREATE} -e A=b")


def read_ending(c, show=views.architecture):
    """Return the last chapter's label and words, which the picture's headline must have too."""
    view = show(c).end()
    last = view.chapters[-1]
    assert last.why.rpartition(". ")[2] in Page(view).head["sentence"]["text"]
    return f"{last.label}: {last.title}. {last.why}"


# A patch that only warns has not failed.
FAILURES = [line for line in MISTAKES if not line.startswith("patch")]


@pytest.mark.slow
@pytest.mark.parametrize("line", mark_others(FAILURES, "sweep", keep=3))
def test_a_scripts_ending_has_the_remedy(c, line):
    assert "kubelab: " not in c.terminal(f"kubectl {line}")
    assert MISTAKES[line] in read_ending(c)
    c.kubectl("create configmap later")
    assert MISTAKES[line] not in read_ending(c)


@pytest.mark.slow
def test_a_write_that_was_never_sent_ends_with_its_own_error_and_keeps_a_fault(c):
    assert c.terminal("kubectl delete pod web").status
    assert "`kubectl get pods` lists them" in read_ending(c)
    assert c.terminal("kubectl expose pod box; kubectl get pods; kubectl scale deploy web").status
    ending = read_ending(c)
    assert ending.startswith("Failed: Nothing was written") and "not found" not in ending
    c.terminal("kubectl create deployment broken --image=nginx:nope")
    c.settle()
    c.terminal("kubectl scale deploy web")
    assert "replicas" in (ending := read_ending(c)) and "nginx:nope" in ending


@pytest.mark.slow
def test_a_look_that_fails_on_purpose_leaves_the_ending_alone(c):
    c.terminal("kubectl delete pod box")
    before = read_ending(c)
    assert c.terminal("kubectl get pod box").status and read_ending(c) == before


def test_a_notebook_shows_the_remedy_below_an_exception(c):
    with pytest.raises(KubectlError) as caught:
        c.kubectl("logs web")
    assert "deployment/web" not in str(caught.value)
    assert "write `deployment/web`" in caught.value._render_traceback_()[-1]
