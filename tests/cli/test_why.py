"""`kubelab why` helps with the name of something that is not a pod."""

import json

import pytest

from kubelab.cli.main import main
from tests.support.boots import fork_settled

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def dump(tmp_path_factory):
    c = fork_settled(nodes=1)
    c.kubectl("create deployment web --image=nginx")
    c.kubectl("create namespace shop")
    c.kubectl("create service clusterip cart --tcp=80 -n shop")
    c.settle()
    kinds = ("Namespace", "Node", "Deployment", "ReplicaSet", "Pod", "Service")
    items = [obj for kind in kinds for obj in c.list(kind, None)]
    path = tmp_path_factory.mktemp("why") / "cluster.json"
    path.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))
    return str(path)


@pytest.mark.parametrize(
    ("words", "name"),
    [
        (["web"], "deployment/web"),
        (["web", "--changes"], "deployment/web"),
        (["node-1"], "node/node-1"),
        (["shop/cart"], "service/shop/cart"),
        (["cart", "-n", "shop"], "service/shop/cart"),
    ],
)
def test_a_missing_pod_leads_to_an_object_of_that_name(dump, capsys, words, name):
    assert main(["why", *words, "--from", dump]) == 1
    error, advice = capsys.readouterr().err.splitlines()
    assert error.startswith("Error from server (NotFound): pods ")
    assert advice == f"Did you mean `kubelab why {name}`?"
    assert main(["why", name, "--from", dump]) == 0


@pytest.mark.parametrize("name", ["cart", "deployment/cart", "nonsense/web"])
def test_an_unknown_name_gets_only_the_error(dump, capsys, name):
    assert main(["why", name, "--from", dump]) == 1
    assert len(capsys.readouterr().err.splitlines()) == 1


def test_without_an_object_it_lists_the_findings(dump, capsys):
    assert main(["why", "--from", dump]) == 0
    assert "cart has no endpoints" in capsys.readouterr().out
    assert main(["why", "-n", "default", "--from", dump]) == 0
    output = capsys.readouterr().out
    assert output.startswith("No problems found in namespace default.") and "cart" not in output
    assert main(["why", "--node", "--from", dump]) == 1
    assert "need the name of an object" in capsys.readouterr().err
