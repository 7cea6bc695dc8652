"""Who is asking, in the cases that the recorded table leaves out."""

import json
from contextlib import nullcontext

import pytest

from kubelab import KubectlError
from kubelab.cli import magics
from kubelab.explain.records.passages import read_passage
from kubelab.tools.kubectl import commands, filesystem, identity
from kubelab.views.api_server_view.choice import choose_request
from tests.support.boots import fork_settled

WHOAMI = "auth whoami -o jsonpath={.status.userInfo.username}"
ANN = "system:serviceaccount:default:ann"


@pytest.fixture
def c(tmp_path, monkeypatch):
    """A cluster with the context `ann`, whose ServiceAccount has the role `view`."""
    monkeypatch.chdir(tmp_path)
    cluster = fork_settled(nodes=1)
    cluster.kubectl("create serviceaccount ann")
    cluster.kubectl("create rolebinding ann --clusterrole=view --serviceaccount=default:ann")
    cluster.kubectl(f"config set-credentials ann --token={cluster.kubectl('create token ann')}")
    cluster.kubectl("config set-context ann --cluster=kubelab --user=ann")
    return cluster


@pytest.fixture
def admin(c):
    return c.kubectl(WHOAMI)


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("line", [None, WHOAMI, f"{WHOAMI} | cat"])
def test_python_stays_the_administrator_and_says_so_once(c, admin, capsys, line):
    c.kubectl("config use-context ann")
    c.kubectl("config current-context")
    assert c.kubectl(f"{WHOAMI} --context=ann") == ANN
    assert "kubelab: c.kubectl" not in capsys.readouterr().err
    for _ in range(2):
        if line is None:
            assert c.kubectl(WHOAMI) == admin
        else:
            magics.run_kubectl({"c": c}, line)
    out, err = capsys.readouterr()
    assert out == ("" if line is None else admin * 2)
    assert err.count("To act as ann, add --context=ann") == 1
    assert c.terminal(f"kubectl {WHOAMI}") == ANN


def test_scripts_and_callbacks_get_no_notice(c, admin, capsys):
    c.kubectl("config use-context ann")
    assert commands.execute(c, WHOAMI) == (0, admin, "")
    c.what_if(lambda fork: fork.kubectl("create configmap a"), 1)
    assert "administrator" not in "".join(capsys.readouterr())


@pytest.mark.parametrize("fields", ["", "--cluster=kubelab", "--user=kubelab"])
def test_a_context_without_a_user_or_cluster_means_the_administrator(c, admin, capsys, fields):
    c.kubectl(f"config set-context bare --namespace=kube-system {fields}")
    assert c.kubectl(f"{WHOAMI} --context=bare") == admin
    assert "coredns" in c.kubectl("get pods --context=bare")
    c.kubectl("config use-context bare")
    assert c.kubectl(WHOAMI) == admin
    assert "administrator" not in capsys.readouterr().err


def test_flags_modify_the_administrator_and_not_the_current_context(c):
    c.kubectl("config use-context ann")
    assert c.kubectl(f"{WHOAMI} --as=al --as=bo") == "bo"
    assert "cannot impersonate" in c.terminal(f"kubectl {WHOAMI} --as=bo")


def test_repeated_flags_stay_separate(c):
    flags = "--as=bo --as-group=x,y --as-group=z --as-user-extra=k=1 --as-user-extra=k=2"
    user = json.loads(c.kubectl(f"auth whoami -o json {flags}"))["status"]["userInfo"]
    assert (user["groups"][:2], user["extra"]) == (["x,y", "z"], {"k": ["1", "2"]})


@pytest.mark.parametrize(
    ("flags", "error"),
    [
        ("--token=garbage", "Unauthorized"),
        ("--context=bo", "context was not found for specified context: bo"),
        ("--as-group=x", "without impersonating a user"),
        ("--client-certificate=no.crt", "unable to read client-cert no.crt"),
        ("--client-certificate=odd", "client-key must be specified"),
        ("--client-certificate=odd --client-key=odd --context=bo", "context was not found"),
        ("--kubeconfig=odd", 'error loading config file "odd"'),
        ("--kubeconfig=plugin", "exec credential plugins are not supported"),
        ("--kubeconfig=far", "https://far.invalid"),
        ("--username=bo --password=x", "more than one authentication method"),
    ],
)
def test_bad_credentials_are_refused_in_python_and_the_terminal(c, tmp_path, flags, error):
    plugin = identity.build_default_config()
    plugin["users"][0]["user"] = {"exec": {"command": "never-run"}}
    far = identity.build_default_config(server="https://far.invalid")
    files = {"odd": "é: [", "plugin": json.dumps(plugin), "far": json.dumps(far)}
    for name, text in files.items():
        (tmp_path / name).write_text(text, encoding="utf-8")
    with pytest.raises(KubectlError, match=error):
        c.kubectl(f"get secrets {flags}")
    assert error in c.terminal(f"kubectl get secrets {flags}", files=files)


@pytest.mark.parametrize(
    ("flag", "missing", "error"),
    [
        ("--user=bo", 'user "bo"', 'auth info "bo" does not exist'),
        ("--context=dev", 'user "dev"', "system:anonymous"),
        ("--kubeconfig=missing", 'file "missing"', "was refused"),
        ("--kubeconfig=/no/admin.conf", 'file "/no/admin.conf"', "was refused"),
    ],
)
def test_a_missing_user_or_file_only_fails_in_the_terminal(
    c, admin, tmp_path, flag, missing, error
):
    c.kubectl("config set-context dev --cluster=kubelab --user=dev")
    c.kubectl("config use-context ann")
    assert c.kubectl(f"{WHOAMI} {flag}") == admin
    with filesystem.restrict_to_directory(tmp_path):
        code, out, err = commands.execute(c, f"{WHOAMI} {flag}")
    assert (code, out) == (0, admin)
    assert missing in err
    assert err.endswith("acts as the administrator\n")
    code, out, err = commands.execute(c, f"{WHOAMI} {flag} --as=al")
    assert (code, out) == (0, "al")
    assert "administrator" not in err
    assert error in c.terminal(f"kubectl get secrets {flag}")


@pytest.mark.parametrize("path", ["real", "new", "~/.kube/config"])
@pytest.mark.parametrize("in_pack", [False, True])
def test_python_never_writes_the_file_of_the_kubeconfig_flag(c, tmp_path, path, in_pack):
    text = json.dumps(identity.build_default_config("prod", "https://prod.invalid"))
    (tmp_path / "real").write_text(text)
    before = set(tmp_path.iterdir())
    with filesystem.restrict_to_directory(tmp_path) if in_pack else nullcontext():
        for change in ("set-context --current --namespace=shop", "delete-user ann"):
            code, _, err = commands.execute(c, f"config {change} --kubeconfig={path}")
            assert code == 0
            assert f"own kubeconfig, and not {path}." in err
    assert set(tmp_path.iterdir()) == before
    assert (tmp_path / "real").read_text() == text
    assert "namespace: shop" in c.kubectl("config view")
    assert "prod" not in c.kubectl("config view")
    assert c.kubectl("config current-context --kubeconfig=real") == "prod\n"


@pytest.mark.parametrize("field", ["as-groups", "as-user-extra", "auth-provider", "exec"])
@pytest.mark.parametrize("value", [3, "x", [1], {"k": 1}])
def test_a_field_of_the_wrong_type_causes_no_traceback(c, tmp_path, field, value):
    config = identity.build_default_config()
    config["users"][0]["user"] |= {"as": "bo", field: value}
    (tmp_path / "odd").write_text(json.dumps(config))
    with pytest.raises(KubectlError):
        c.kubectl("get pods --kubeconfig=odd")
    assert c.terminal("kubectl get pods --kubeconfig=odd", files=tmp_path / "odd").status == 1


@pytest.mark.parametrize(
    ("kind", "field", "value"),
    [("context", "namespace", 2024), ("context", "user", [1]), ("cluster", "server", None)],
)
def test_a_name_that_is_not_a_string_causes_no_traceback(c, tmp_path, kind, field, value):
    config = identity.build_default_config()
    config[f"{kind}s"][0][kind][field] = value
    (tmp_path / "odd").write_text(json.dumps(config))
    assert commands.execute(c, "get pods --kubeconfig=odd")[0] == 0
    output = c.terminal("kubectl get pods --kubeconfig=odd", files=tmp_path / "odd")
    assert output.status == (0 if field == "namespace" else 1)


def test_a_context_may_have_a_name_alone(c, admin, tmp_path):
    (tmp_path / "bare").write_text("contexts: [{name: a}]\ncurrent-context: a")
    assert c.kubectl(f"{WHOAMI} --kubeconfig=bare") == admin


def test_a_warning_does_not_make_a_difference_fail(c, tmp_path):
    (tmp_path / "a.yaml").write_text(c.kubectl("create configmap a --dry-run=client -o yaml"))
    assert "+kind: ConfigMap" in c.kubectl("diff -f a.yaml --user=bo")


def test_a_pack_reads_no_kubeconfig_outside_its_folder(c, admin, tmp_path):
    (tmp_path / "own").write_text(c.kubectl("config view --raw --minify --context=ann"))
    assert c.kubectl(f"{WHOAMI} --kubeconfig=own") == ANN
    (tmp_path / "pack").mkdir()
    with filesystem.restrict_to_directory(tmp_path / "pack"):
        for path in ("../own", tmp_path / "own"):
            _, out, err = commands.execute(c, [*WHOAMI.split(), f"--kubeconfig={path}"])
            assert out == admin
            assert "was not found" in err


def test_python_finds_a_file_of_the_terminal(c):
    c.terminal("kubectl config view --raw --minify --context=ann > ann.conf")
    assert c.kubectl(f"{WHOAMI} --kubeconfig=ann.conf") == ANN


@pytest.mark.slow
@pytest.mark.native
@pytest.mark.parametrize("http", [False, True])
def test_the_kubeconfig_of_the_served_cluster_means_its_administrator(c, admin, http):
    with c.serve(kubeconfig="served", http=http, speed=0):
        assert c.kubectl(f"{WHOAMI} --kubeconfig=served") == admin


@pytest.mark.parametrize("flag", [f"--as={ANN}", "--context=ann"])
def test_the_proxy_acts_as_its_user(c, flag):
    url = "localhost:8001/api/v1/namespaces/default"
    c.terminal(f"kubectl proxy {flag} &")
    assert "PodList" in c.terminal(f"curl -s {url}/pods")
    assert "cannot list resource" in c.terminal(f"curl -s {url}/secrets")


@pytest.mark.slow
def test_a_forwarded_port_works_with_create_alone_until_that_is_revoked(c):
    c.kubectl("run web --image=nginx")
    c.kubectl("create role forward --verb=create --resource=pods/portforward")
    c.kubectl("create rolebinding forward --role=forward --serviceaccount=default:ann")
    c.settle()
    c.terminal("kubectl port-forward web 8080:80 --context=ann &")
    assert "Welcome to nginx" in c.terminal("curl -s localhost:8080")
    c.kubectl("delete rolebinding forward")
    assert 'cannot create resource "pods/portforward"' in c.terminal("curl -s localhost:8080")


def test_the_api_server_view_shows_the_exec_that_has_succeeded(c):
    c.kubectl("run web --image=nginx")
    c.kubectl("create role shell --verb=create --resource=pods/exec")
    c.kubectl("create rolebinding shell --role=shell --serviceaccount=default:ann")
    c.settle()
    assert c.kubectl("exec web --context=ann -- hostname") == "web\n"
    shown = read_passage(c, choose_request(c, None).first)
    assert (shown.method, shown.subresource, shown.refusal) == ("POST", "exec", None)


def test_a_refused_edit_ends_with_its_reason(c):
    c.kubectl("create configmap theme --from-literal=color=blue")
    editor = "KUBE_EDITOR='sed -i s/blue/red/'"
    output = c.terminal(f"{editor} kubectl edit configmap theme --context=ann")
    first, second = output.splitlines()
    assert output.status == 1
    assert first.startswith('error: configmaps "theme" could not be patched: configmaps "theme" is')
    assert second.startswith("You can run `kubectl replace -f /tmp/kubectl-edit-")
    assert "color: red" in c.terminal("cat /tmp/kubectl-edit-*")
