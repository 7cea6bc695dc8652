"""Each write records who asked for it and why."""

import ast
from pathlib import Path

import pytest

import kubelab
from kubelab.api.client.reasons import REASONS
from kubelab.api.rest import Request
from kubelab.explain.records.writers import get_author, get_decision, list_messages
from kubelab.explain.wording.decisions import describe_decision
from kubelab.sim.trace import _unpack_chunk, pack_chunk
from tests.support.boots import fork_settled


def list_writes(cluster, prefix, since=0):
    return [
        event
        for event in cluster.trace[since:]
        if "change" in event.detail and event.detail["key"].startswith(f"/registry/{prefix}")
    ]


def list_sentences(writes):
    decisions = filter(None, map(get_decision, writes))
    return {" / ".join(describe_decision(decision)) for decision in decisions}


def make_pod(name, container=(), **spec):
    containers = [{"name": "app", "image": "nginx", **dict(container)}]
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name},
        "spec": {"containers": containers, **spec},
    }


@pytest.mark.parametrize("members", [1, 3])
def test_concurrent_writes_keep_their_own_authors_and_decisions(members):
    c = fork_settled(etcd=members)
    since = len(c.trace)
    c.kubectl("create deployment web --image=nginx --replicas=7")
    c.kubectl("create deployment api --image=nginx --replicas=5")
    c.settle()
    reasons = set()
    for write in list_writes(c, "pods/default/", since):
        request, call = list_messages(c.trace, write)
        decision, pod = get_decision(write), write.detail["key"].rpartition("/")[2]
        assert get_author(write) == request.actor
        assert call.actor == request.target
        assert decision.event < request.id < call.id <= write.id
        assert pod.startswith(decision.subject.key.removeprefix("default/"))
        if write.detail["change"] == "create":
            # Later batches still carry the decision of the sync.
            wanted = 7 if pod.startswith("web") else 5
            assert decision.actor == "replicaset"
            assert decision.values == {"count": wanted, "desired": wanted, "current": 0}
        reasons.add(decision.reason)
    assert {"create-pods", "bind-to-tied-node", "report-pod-status"} <= reasons
    statuses = [get_decision(write) for write in list_writes(c, "replicasets/default/", since)]
    assert {(one.actor, one.reason) for one in statuses} == {
        ("deployment", "create-replica-set"),
        ("replicaset", "report-status"),
    }


@pytest.mark.parametrize("policy", ["Always", "Never"])
def test_the_report_of_a_killed_container_names_the_probe_and_its_result(policy):
    c = fork_settled()
    probe = {"httpGet": {"path": "/missing", "port": 80}, "periodSeconds": 2}
    c.apply(make_pod("web", {"livenessProbe": probe}, restartPolicy=policy))
    c.run(20)
    kills = [one for one in list_sentences(list_writes(c, "pods/default/web")) if "kills" in one]
    (kill,) = kills
    assert kill.endswith(
        "kills container app of pod web / its liveness probe failed 3 times in a row: "
        "HTTP probe failed with statuscode: 404"
    )


def test_a_victim_is_deleted_for_its_preemptor():
    c = fork_settled(nodes=1)
    c.kubectl("create priorityclass high --value=1000")
    big = {"resources": {"requests": {"cpu": "3"}}}
    c.apply(make_pod("small", big))
    c.settle()
    since = len(c.trace)
    c.apply(make_pod("urgent", big, priorityClassName="high"))
    c.settle()
    writes = list_writes(c, "pods/default/small", since)
    assert list_sentences(write for write in writes if get_author(write) == "scheduler") == {
        "The scheduler / preempts pod small on node-1 / "
        "pod urgent has a higher priority (1000 against 0) and fits on no node"
    }
    assert get_decision(writes[-1]).reason == "remove-pod"
    reasons = [get_decision(one).reason for one in list_writes(c, "pods/default/urgent", since)]
    assert reasons[:2] == ["user-action", "report-unschedulable"]
    assert "bind-to-nominated-node" in reasons


def test_the_deletion_of_a_collection_belongs_to_its_client():
    c = fork_settled()
    c.kubectl("create namespace shop")
    c.kubectl("create configmap prices -n shop")
    c.kubectl("delete namespace shop")
    c.settle()
    write = list_writes(c, "configmaps/shop/prices")[-1]
    assert get_author(write) == "controller-manager"
    assert get_decision(write).reason == "empty-namespace"
    assert list_messages(c.trace, write)[0].detail["verb"] == "deletecollection"


def test_a_rejected_request_records_its_decision():
    c = fork_settled()
    c.kubectl("create quota none --hard=pods=0")
    c.settle()
    c.kubectl("create deployment web --image=nginx")
    c.run(1)
    refusal = next(e for e in c.trace if e.detail.get("code") == 403 and "author" in e.detail)
    assert get_author(refusal) == "controller-manager"
    assert get_decision(refusal).reason == "create-pods"


def test_a_hollow_node_writes_as_its_kubelet():
    c = fork_settled(nodes=200)
    c.kubectl("run web --image=nginx")
    c.settle()
    write = list_writes(c, "pods/default/web")[-1]
    kubelet = f"kubelet/{c.get('pod', 'web')['spec']['nodeName']}"
    assert list_messages(c.trace, write)[0].actor == "kubelets"
    assert get_author(write) == get_decision(write).actor == kubelet


def test_a_client_cannot_choose_its_author_or_decision():
    c = fork_settled()
    body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "prices"}}
    request = Request(
        "POST",
        "/api/v1/namespaces/default/configmaps",
        body=kubelab.sim.tree.freeze(body),
        author="scheduler",
        decision=get_decision(list_writes(c, "pods/")[0]).to_record(),
    )
    c.act("you", "ask", c.new_token(), request, False)
    c.settle()
    (write,) = list_writes(c, "configmaps/default/prices")
    assert (get_author(write), get_decision(write)) == ("you", None)


def test_decisions_survive_packing():
    events = list(fork_settled().trace)
    restored = _unpack_chunk(pack_chunk(events), 1)
    assert any(map(get_decision, events))
    assert list(map(get_decision, restored)) == list(map(get_decision, events))


def test_every_reason_has_one_row_and_every_row_is_used():
    named, decided = set(), set()
    for path in Path(kubelab.__file__).parent.rglob("*.py"):
        text = path.read_text(encoding="utf-8")
        if ("decide" not in text and "HostedController" not in text) or path.name == "reasons.py":
            continue
        for node in ast.walk(ast.parse(text)):
            if isinstance(node, ast.Constant):
                named.add(node.value)
            elif getattr(getattr(node, "func", None), "attr", "") in (
                "decide",
                "decide_also",
                "build_decision",
            ):
                for argument in node.args[:2]:
                    options = (
                        [argument.body, argument.orelse]
                        if isinstance(argument, ast.IfExp)
                        else [argument]
                    )
                    decided |= {one.value for one in options if isinstance(one, ast.Constant)}
    assert decided - set(REASONS) == set()
    assert set(REASONS) - named == set()


def test_the_delayed_writes_of_a_users_controller_carry_its_notes():
    class Copier:
        kinds = ("Secret",)

        def reconcile(self, api, key):
            api.note(desired=40, current=0)
            for number in range(40):
                api.create(
                    {
                        "apiVersion": "v1",
                        "kind": "ConfigMap",
                        "metadata": {"name": f"copy-{number}"},
                    }
                )

    c = fork_settled()
    c.add_operator("copier", Copier)
    c.kubectl("create secret generic source")
    c.run(5)
    writes = list_writes(c, "configmaps/default/copy-")
    assert len(writes) == 40
    assert list_sentences(writes) == {
        "Controller copier / reconciles source: create 40 ConfigMaps / it wants 40 and has 0"
    }
    assert all(get_decision(write).subject == ("Secret", "default/source") for write in writes)
