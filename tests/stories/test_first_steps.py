"""The first steps with an app of one's own work alike from Python, kubectl and the terminal."""

import json

import pytest

from kubelab import ApiError, KubectlError, views
from kubelab.addons.ingress import gateway, nginx
from tests.support.boots import fork_settled

SETTINGS = "{apiVersion: v1, kind: ConfigMap, metadata: {name: %s}}"
OLD_INGRESS = "apiVersion: extensions/v1beta1\nkind: Ingress\nmetadata: {name: site}\n"


@pytest.fixture
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "k8s" / "old").mkdir(parents=True)
    for name in ("b.yml", "a.yaml", "c.txt", "old/d.yaml"):
        (tmp_path / "k8s" / name).write_text(SETTINGS % name.removeprefix("old/")[0])
    return tmp_path / "k8s"


def test_a_folder_is_read_alike_or_the_terminal_says_what_to_pass(folder):
    expected = fork_settled(nodes=2).kubectl("apply -f k8s")
    names = [one["metadata"]["name"] for one in fork_settled(nodes=2).apply("k8s")]
    assert [f"configmap/{name} created" for name in names] == expected.splitlines()
    c = fork_settled(nodes=2)
    assert 'Pass `files="."` to `c.terminal`' in c.terminal("kubectl apply -f k8s")
    assert c.terminal("kubectl apply -f k8s", files=".") == expected


def test_a_folders_faulty_file_is_named(folder):
    c = fork_settled(nodes=2)
    (folder / "b.yml").write_text("a: [")
    with pytest.raises(ApiError, match=r"b\.yml"):
        c.apply(folder)
    (folder / "old" / "d.yaml").unlink()
    with pytest.raises(FileNotFoundError, match=r"no file that ends in \.yaml"):
        c.apply(folder / "old")


def test_a_removed_version_names_its_successor(folder):
    c, successor = fork_settled(nodes=2), "needs apiVersion: networking.k8s.io/v1."
    (folder / "site.yaml").write_text(OLD_INGRESS)
    with pytest.raises(ApiError, match=successor):
        c.apply("k8s")
    with pytest.raises(KubectlError) as error:
        c.kubectl("apply -f k8s")
    assert successor in error.value.list_hints()[0]
    c.terminal("kubectl apply -f k8s/site.yaml", files=".")
    assert successor in str(views.architecture(c).end())


@pytest.mark.sweep
def test_a_load_reaches_the_host_of_an_ingress(tmp_path):
    c = fork_settled(nodes=2)
    c.kubectl("create deployment web --image=nginx")
    c.kubectl("expose deployment web --port=80")
    c.kubectl("create ingress site --class=nginx --rule='shop.example.com/*=web:80'")
    with pytest.raises(ValueError, match="no ingress controller or Gateway serves shop"):
        c.load.start("http://shop.example.com/")
    c.apply(nginx.MANIFEST)
    c.run(40)
    c.terminal("load http://shop.example.com/ 10\nskip 5s")
    assert c.load.stats().requests > 20 and not c.load.stats().errors
    c.save(tmp_path / "c.kubelab")
    opened = type(c).open(tmp_path / "c.kubelab")
    opened.run(5)
    assert opened.load.stats().requests > 20 and not opened.load.stats().errors
    opened.load.start("http://web/")
    opened.run(5)
    assert not opened.load.stats().errors
    c.kubectl("scale deployment web --replicas=0")
    c.run(10)
    ending = views.architecture(c).end().chapters[-1]
    assert "requests to shop.example.com" in f"{ending.title} {ending.why}"


@pytest.mark.slow
def test_a_dump_without_endpoint_slices_has_no_false_outage():
    c = fork_settled(nodes=2)
    for name, image in (("web", "nginx"), ("typo", "ngnix")):
        c.kubectl(f"create deployment {name} --image={image}")
        c.kubectl(f"expose deployment {name} --port=80")
    c.run(30)
    copy = type(c).from_dump(json.loads(c.kubectl("get all,nodes -A -o json")))
    reasons = copy.diagnose().reasons
    assert reasons and all("typo" in one for one in reasons)


@pytest.mark.slow
def test_a_rollout_of_a_database_without_a_claim_is_not_called_harmless():
    c = fork_settled(nodes=2)
    c.kubectl("create deployment db --image=redis:7")
    mount = {"name": "redis", "volumeMounts": [{"name": "data", "mountPath": "/data"}]}
    pod = {"containers": [mount], "volumes": [{"name": "data", "emptyDir": {}}]}
    c.kubectl(["patch", "deployment/db", "-p", json.dumps({"spec": {"template": {"spec": pod}}})])
    c.run(20)
    upgrade = c.what_if(lambda fork: fork.kubectl("set image deployment/db redis=redis:8"), 20)
    assert "Pods that lose their emptyDir data: default/db-" in upgrade.text()


@pytest.mark.slow
def test_a_load_reaches_the_host_of_an_http_route():
    c = fork_settled(nodes=2)
    c.apply(gateway.MANIFEST)
    c.kubectl("create deployment web --image=nginx")
    c.kubectl("expose deployment web --port=80")
    c.run(20)
    head = {"apiVersion": "gateway.networking.k8s.io/v1", "metadata": {"name": "site"}}
    listeners = [{"name": "http", "port": 80, "protocol": "HTTP"}]
    route = {
        "parentRefs": [{"name": "site"}],
        "hostnames": ["shop.example.com"],
        "rules": [{"backendRefs": [{"name": "web", "port": 80}]}],
    }
    c.apply(
        head | {"kind": "Gateway", "spec": {"gatewayClassName": "nginx", "listeners": listeners}}
    )
    c.apply(head | {"kind": "HTTPRoute", "spec": route})
    c.run(30)
    c.load.start("http://shop.example.com/", rps=10)
    c.run(5)
    assert c.load.stats().requests > 20 and not c.load.stats().errors
    assert [(one.target.kind, one.was_sent) for one in c.diagnose().graph.arrows] == [
        ("Deployment", True),
        ("HTTPRoute", True),
    ]
    c.kubectl("scale deployment web --replicas=0")
    c.run(10)
    reason = c.diagnose().reasons[0]
    assert "requests to shop.example.com fail" in reason and "web is scaled to 0" in reason
