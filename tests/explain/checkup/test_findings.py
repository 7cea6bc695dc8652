"""The checkup lists each root cause once, under a key that does not depend on a pod's name."""

from kubelab import Cluster
from kubelab.explain.checkup.findings import list_keys, run_checkup, subtract
from kubelab.explain.checkup.record import Harm
from kubelab.explain.health.problems import Problems
from kubelab.sim.records.reasons import Subject


def check(cluster):
    return run_checkup(Problems(cluster))


def start_shop():
    c = Cluster(nodes=2)
    c.kubectl("create deployment shop --image=nginx:1.27 --replicas=2")
    c.kubectl("expose deployment shop --port=80")
    c.kubectl("run client --image=busybox:1.37 -l app=client -- sleep infinity")
    c.settle()
    return c


def test_a_key_outlives_the_pods_that_show_its_finding():
    c = start_shop()
    healthy = check(c)
    c.kubectl("set image deployment/shop nginx=ngnix:1.27")
    c.run(30)
    (first,) = check(c)
    c.kubectl("delete pods -l app=shop")
    c.run(30)
    (second,) = check(c)
    assert (healthy, first.key) == ([], second.key)
    assert first.key.app == Subject("Deployment", "default/shop")
    assert Subject("Service", "default/shop") in first.about
    assert subtract([first], healthy) == [first] and not subtract([first], [second])


def test_a_failing_load_stands_for_the_cause_that_it_has_met():
    c = start_shop()
    c.load.start("http://shop", rps=5)
    c.kubectl('patch service shop -p \'{"spec": {"selector": {"app": "shpo"}}}\'')
    c.run(15)
    (concern,) = check(c)
    assert concern.text.startswith("100% of the requests to shop fail, because Service shop has no")
    assert "app=shpo" in concern.cause and "app=shop" in concern.cause
    assert {one.harm for one in list_keys([concern])} == {Harm.REQUESTS_FAIL, Harm.UNREACHABLE}


def test_a_fault_stands_for_what_it_has_stopped():
    c = start_shop()
    c.faults.stop_node("node-1")
    c.faults.stop_node("node-2")
    c.run(60)
    (concern,) = check(c)
    assert concern.text.startswith("node-1 and node-2 are powered off. This also affects ")
    assert Subject("Deployment", "default/shop") in concern.about


def build_policy(name, client):
    rule = {"from": [{"podSelector": {"matchLabels": {"app": client}}}]}
    return {
        "apiVersion": "networking.k8s.io/v1",
        "kind": "NetworkPolicy",
        "metadata": {"name": name},
        "spec": {"podSelector": {"matchLabels": {"app": "shop"}}, "ingress": [rule]},
    }


def test_a_slip_that_a_request_has_met_stands_until_the_request_would_succeed():
    c = start_shop()
    c.apply(build_policy("lock", "clinet"))
    c.settle()
    assert check(c) == []
    c.terminal("kubectl exec client -- wget -T 2 -qO- shop")
    (concern,) = check(c)
    assert "app=clinet" in concern.text
    c.apply(build_policy("open", "client"))
    c.settle()
    assert check(c) == []


def test_a_refusal_stands_until_any_binding_grants_the_permission():
    c = start_shop()
    c.kubectl("create serviceaccount reader")
    c.kubectl("create role viewer --verb=list --resource=pods")
    c.kubectl("create rolebinding view --role=veiwer --serviceaccount=default:reader")
    c.terminal("kubectl get pods --as=system:serviceaccount:default:reader")
    (concern,) = check(c)
    assert concern.statement == "ServiceAccount reader may not list pods"
    assert "veiwer" in concern.cause
    c.kubectl("create rolebinding again --role=viewer --serviceaccount=default:reader")
    assert check(c) == []
