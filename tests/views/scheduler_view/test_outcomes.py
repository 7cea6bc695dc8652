"""The last picture tells the outcome and its cause, and does not draw the past as the present."""

import pytest

from kubelab import views
from kubelab.views.scheduler_view.view import KIND
from tests.control_plane.scheduler.model import PREFERRED
from tests.support.boots import fork_settled
from tests.views.browser import cast
from tests.views.laws.scheduling_stories import REQUIRED, build_app, build_rule, set_up, start
from tests.views.laws.steps import read_step, walk
from tests.views.laws.test_scheduler_causes import PORT, match, select
from tests.views.worlds import manifest

pytestmark = pytest.mark.slow


def show(c, *steps):
    set_up(c, *steps)
    return read_step(views.scheduler(c))


def list_lit(step):
    return {key for key, (_, _, body) in step.picture.items() if "--kl-etcd" in body}


def load_others(c):
    set_up(c, [cast.pod(f"api-{n}", "2", nodeName=f"node-{n}") for n in (2, 3)])


@pytest.mark.parametrize(("memory", "is_busy"), [("6600Mi", True), ("1Gi", False)])
def test_a_busy_node_wins_because_only_requests_count(memory, is_busy):
    c, hog = start(), cast.pod("hog", nodeName="node-1")
    hog["metadata"]["annotations"] = {"kubelab.io/usage-memory": memory}
    load_others(c)
    step = show(c, hog, cast.pod("report"))
    assert step.words == (
        "The scheduler has bound report to node-1. "
        "node-1 beats node-2 on free room, because api-2 requests 2 CPU on node-2."
    )
    assert list_lit(step) == {"bar/node-2/cpu"}
    assert ("81% of its memory" in str(step.picture.get("surprise"))) == is_busy


@pytest.mark.parametrize("has_service", [False, True])
def test_bare_pods_pile_up_unless_a_service_selects_them(has_service):
    c = start()
    load_others(c)
    if has_service:
        c.kubectl("create service clusterip web --tcp=80")
    step = show(c, [cast.pod(f"w{n}", labels={"app": "web"}) for n in range(3)])
    assert ("Default spreading needs" in str(step.frame["surprise"])) != has_service


@pytest.mark.parametrize(
    ("requests", "words"),
    [
        (("1", "1", "300m"), "because c requests 0.3 CPU on node-2"),
        (("1", "900m", "400m"), "because b and c request 1.3 CPU on node-2"),
    ],
)
def test_the_named_requests_are_the_difference_between_the_nodes(requests, words):
    c = fork_settled(nodes=2, dns=False)
    pods = zip("abc", requests, ("node-1", "node-2", "node-2"), strict=True)
    set_up(c, [cast.pod(name, cpu, nodeName=node) for name, cpu, node in pods])
    assert words in show(c, cast.pod("new")).words


def test_a_constraint_that_selects_no_replica_is_named():
    c, rule = start(), {"maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule", **select("typo")}
    load_others(c)
    step = show(c, build_app("web", 3, topologySpreadConstraints=[rule]))
    assert "labelSelector does not match" in step.frame["surprise"]["text"]


def test_a_preference_that_lost_is_named():
    rule = {"nodeAffinity": {PREFERRED: [{"weight": 100, "preference": match("disk", "ssd")}]}}
    steps = "label node node-1 disk=ssd", "taint node node-1 slow:PreferNoSchedule"
    text = show(start(), *steps, cast.pod("p", affinity=rule)).frame["surprise"]["text"]
    assert "affinity favors node-1" in text and "lost on taints" in text


def test_a_node_that_came_later_gets_no_pod():
    c = start()
    set_up(c, build_app("web", 2))
    c.add_nodes(1)
    c.settle()
    step = show(c)
    assert step.frame["surprise"]["text"].startswith("node-4 fits now, but did not exist then.")
    assert " ago." in step.words


def test_a_budget_decides_the_victim_which_keeps_no_check_mark():
    c = start(1)
    classes = [f"create priorityclass p{value} --value={value}" for value in (1000, 2000)]
    step = show(
        c,
        *classes,
        [build_app("low", 1, "1800m"), cast.pod("high", "1800m", priorityClassName="p1000")],
        "create pdb keep --selector=app=low --min-available=1",
        cast.pod("top", "1500m", priorityClassName="p2000"),
    )
    assert "PodDisruptionBudget keep spared a pod of low, so high (priority 1000)" in step.words
    assert "evicted high" in step.picture["node/node-1"][2]
    assert list_lit(step) == {"node/node-1", "app/node-1/low"}
    chip = next(one for one in step.frame["chips"] if one["name"] == "high")
    assert chip["result"] == "preempted"
    assert sum("deep-ok" in body for key, (*_, body) in step.picture.items() if "chips" in key) == 1
    victim = read_step(views.scheduler(c, "high"))
    assert "has since been preempted" in victim.words and "deep-ok" not in str(victim.picture)


@pytest.mark.parametrize(
    ("names", "words"),
    [(["low"], "evicted low"), (["a-very-long-name"], "evicted 1 pod"), ("abc", "evicted 3 pods")],
)
def test_the_node_of_a_preemption_is_lit_although_its_victims_are_gone(names, words):
    victims = [cast.pod(name, f"{3000 // len(names)}m") for name in names]
    top = cast.pod("top", "3500m", priorityClassName="high")
    step = show(start(1), "create priorityclass high --value=9", victims, top)
    assert list_lit(step) == {"node/node-1"} and f">{words}<" in step.picture["node/node-1"][2]
    drawn = {block["pod"] for row in step.frame["rows"] for block in row["blocks"]}
    assert drawn.isdisjoint(f"default/{name}" for name in names)


def test_the_old_pod_of_a_daemon_set_is_told_from_the_new_one():
    app = build_app("edge", 1, kind="DaemonSet", container=PORT)
    app["spec"]["updateStrategy"] = {"rollingUpdate": {"maxSurge": 1, "maxUnavailable": 0}}
    step = show(start(), app, "set image ds/edge main=nginx:1.27")
    assert "has host port 8080 in use by its own old pod" in step.words
    (lit,) = list_lit(step)
    assert "old edge" in step.picture[lit][2] and len(step.frame["replicas"]) == 1


@pytest.mark.parametrize(
    ("spec", "seconds", "words"),
    [
        ({"nodeName": "worker-1"}, 0, "worker-1 does not exist."),
        (
            {"nodeName": "worker-1"},
            90,
            "worker-1 does not exist, and the pod has since been deleted",
        ),
        ({"nodeName": "node-1", "cpu": "9"}, 0, "OutOfcpu"),
        ({"nodeName": "node-1"}, 0, "its spec.nodeName is already node-1"),
        ({"schedulingGates": [{"name": "quota"}]}, 0, "the scheduling gate quota"),
        ({"schedulerName": "mine"}, 0, "the scheduler mine, but no scheduler has that name"),
    ],
)
def test_a_pod_that_is_never_queued_ends_on_its_state(spec, seconds, words):
    c = start()
    set_up(c, cast.pod("web", **spec))
    c.run(seconds)
    for view in (views.scheduler(c), views.scheduler(c, "web")):
        assert words in read_step(view).words and "watch event" not in read_step(view).words


def build_database(provisioner):
    storage = manifest("storage.k8s.io/v1", "StorageClass", "late")
    storage |= {"provisioner": provisioner, "volumeBindingMode": "WaitForFirstConsumer"}
    app = build_app("db", 1, kind="StatefulSet")
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    claim = {"metadata": {"name": "data"}, "spec": claim | {"storageClassName": "late"}}
    app["spec"]["volumeClaimTemplates"] = [claim]
    return [storage, app]


def test_the_wait_for_a_volume_lies_between_the_choice_and_the_binding():
    c = start()
    assert "spec.nodeName" not in show(c, build_database("kubelab.dev/directory")).words
    steps = walk(views.scheduler(c, by="chapter").replay())
    assert [one.label for one in steps[-3:]] == ["Score", "Volume", "Bind"]
    assert list_lit(steps[-2]) == {"volume"} and "claim data-db-0" in steps[-2].words
    assert [one.label for one in steps if "spec.nodeName" in f"{one.words} {one.picture}"] == [
        "Bind"
    ]


def test_a_volume_that_never_comes_is_the_last_picture():
    step = show(start(), build_database("ebs.example.com"))
    assert "waits for a volume" in step.words and "ebs.example.com" in step.words
    narrow = KIND.draw(step.frame, 378)
    assert next(one.y for one in narrow.pieces if one.key == "volume") + 20 < narrow.height


def test_the_scheduler_has_no_work_after_a_node_dies():
    c = start()
    set_up(c, build_app("db", 3, kind="StatefulSet"))
    node = c.get("Pod", "db-2")["spec"]["nodeName"]
    c.faults.stop_node(node)
    c.run(400)
    step = show(c)
    assert step.words.startswith(f"The scheduler has nothing to do. db-2 is still bound to {node}")
    assert " ago." in step.words and "deep-ok" not in step.picture[f"verdict/{node}"][2]


def test_an_old_rejection_says_what_the_scheduler_waits_for():
    c = start()
    assert "idle" not in show(c, cast.pod("big", "9")).picture
    step = show(c, "create configmap notes")
    assert " ago." in step.words and "The scheduler retries when" in step.picture["idle"][2]
    c.faults.stop("scheduler")
    step = show(c)
    assert "The scheduler is stopped" in step.picture["obstacle"][2] and not step.frame["fix"]


def test_preemption_ignores_a_preference():
    c = start()
    for n in (1, 2, 3):
        set_up(c, cast.pod(f"spare-{n}", "3", nodeName=f"node-{n}"))
    rule = {"nodeAffinity": {PREFERRED: [{"weight": 100, "preference": match("disk", "ssd")}]}}
    steps = "label node node-1 disk=ssd", "create priorityclass high --value=10"
    step = show(c, *steps, cast.pod("p", "2", affinity=rule, priorityClassName="high"))
    assert c.get("Pod", "p")["spec"]["nodeName"] != "node-1"
    assert "preemption ignores preferences" in step.frame["surprise"]["text"]


@pytest.mark.parametrize("count", [3, 4])
def test_a_preferred_anti_affinity_gives_way_once_every_node_has_a_peer(count):
    rule = {"podAntiAffinity": {PREFERRED: [{"weight": 100, "podAffinityTerm": select("web")}]}}
    step = show(start(), build_app("web", count, affinity=rule))
    assert ("every node that fits already had" in str(step.frame["surprise"])) == (count == 4)


@pytest.mark.parametrize("keys", [[], ["pod-template-hash"]])
def test_a_spread_constraint_counts_old_pods_unless_it_has_label_keys(keys):
    rule = {"maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule", **select("web")}
    app = build_app("web", 1, topologySpreadConstraints=[rule | {"matchLabelKeys": keys}])
    step = show(start(), app, "rollout restart deployment web")
    assert ("also counted 1 old pod" in str(step.frame["surprise"])) != bool(keys)


def test_only_the_first_pod_of_a_group_needs_no_neighbor():
    c, rule = start(), build_rule("podAffinity", "web", topologyKey="kubernetes.io/os")
    for name in ("first", "second"):
        step = show(c, cast.pod(name, labels={"app": "web"}, affinity=rule))
        assert ("only the pod itself" in str(step.frame["surprise"])) == (name == "first")


def build_sized_pod(name, cpu, memory, **spec):
    resources = {"requests": {"cpu": cpu, "memory": memory}}
    return cast.pod(name, container={"resources": resources}, **spec)


def start_configured(plugin="NodeResourcesFit", **args):
    profile = {"pluginConfig": [{"name": plugin, "args": args}]}
    config = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration"}
    return fork_settled(nodes=2, dns=False, scheduler_config=config | {"profiles": [profile]})


def test_a_cause_follows_the_configuration_that_has_decided():
    c = start_configured(scoringStrategy={"type": "LeastAllocated", "resources": [{"name": "cpu"}]})
    # With these requests, the default configuration gives the same scores for another reason.
    pods = [
        build_sized_pod("both", "1", "2Gi", nodeName="node-1"),
        build_sized_pod("cache", "0", "4Gi", nodeName="node-2"),
        build_sized_pod("batch", "2", "0", nodeName="node-2"),
    ]
    set_up(c, pods, build_sized_pod("new", "400m", "819Mi"))
    c.terminal("set_scoring MostAllocated")
    set_up(c, "delete pod batch")
    assert "because batch requests 2 CPU on node-2." in read_step(views.scheduler(c, "new")).words


def test_an_ignored_resource_is_no_cause():
    c = start_configured(ignoredResources=["example.com/license"])
    resources = {"limits": {"cpu": "2", "example.com/license": "1"}}
    step = show(c, build_app("batch", 2, "3"), cast.pod("new", container={"resources": resources}))
    assert step.words.endswith("have no room for the requested 2 CPU beside 2 pods of batch.")


@pytest.mark.parametrize("cpu", ["3", "3500m"])
def test_a_pod_that_the_scheduler_has_not_heard_of_is_no_cause(cpu):
    c = start(1)
    set_up(c, cast.pod("hog", "3"))
    c.faults.set_latency("scheduler", "apiserver-1", 0.3)
    c.apply(cast.pod("new", "2"))
    c.kubectl("delete pod hog --force --grace-period=0 --wait=false")
    c.apply(cast.pod("late", cpu, nodeName="node-1"))
    c.run(1)
    steps = walk(views.scheduler(c, "new", by="decision").replay())
    causes = [one.frame["cause"]["text"] for one in steps if one.frame["cause"]]
    assert "no room" in causes[0] and "late" not in causes[0]


def test_the_schedulers_own_affinity_is_not_blamed_on_the_pod():
    rule = {REQUIRED: {"nodeSelectorTerms": [match("pool", "a")]}}
    c = start_configured("NodeAffinity", addedAffinity=rule)
    words = show(c, "label node node-1 pool=a", cast.pod("p")).words
    assert words.endswith("does not match the addedAffinity in the scheduler's configuration.")


def test_a_toleration_with_another_value_is_shown_and_a_right_one_does_not_attract():
    c = start()
    set_up(c, cast.pod("busy", "2", nodeName="node-1"), "taint node node-1 team=ml:NoSchedule")
    step = show(c, cast.pod("right", tolerations=[{"key": "team", "value": "ml"}]))
    assert "only allows the pod on node-1" in step.frame["surprise"]["text"]
    wrong = cast.pod("wrong", tolerations=[{"key": "team", "value": "web"}])
    step = show(c, "cordon node-2 node-3", wrong)
    assert "tolerates team=web, and node-1 has the taint team=ml:NoSchedule" in step.words


@pytest.mark.parametrize("is_default", [False, True])
def test_a_request_that_a_limit_range_has_set_is_named(is_default):
    limits = [{"type": "Container", "defaultRequest": {"cpu": "5", "memory": "1Gi"}}]
    pod = cast.pod("p", container={"resources": {} if is_default else {"requests": {"cpu": "6"}}})
    step = show(start(), manifest("v1", "LimitRange", "sizes") | {"spec": {"limits": limits}}, pod)
    assert ("CPU (the default in LimitRange sizes)" in step.words) == is_default


def test_a_daemon_preempts_on_its_own_node_although_others_have_room():
    steps = cast.pod("app", "3700m", nodeName="node-2"), "create priorityclass high --value=9"
    agent = build_app("agent", 1, "500m", kind="DaemonSet", priorityClassName="high")
    assert "has priority 9 and is tied to that node" in show(start(), *steps, agent).words


@pytest.mark.sweep
@pytest.mark.parametrize("nodes", [150, 220])
def test_the_search_of_a_large_cluster_can_stop_before_the_preferred_node(nodes):
    rule = {"nodeAffinity": {PREFERRED: [{"weight": 100, "preference": match("disk", "ssd")}]}}
    c, results = fork_settled(nodes=nodes), set()
    set_up(c, "label node node-7 disk=ssd")
    for name in "abcd":
        step = show(c, cast.pod(name, affinity=rule))
        is_missed = c.get("Pod", name)["spec"]["nodeName"] != "node-7"
        assert ("the search stopped" in str(step.frame["surprise"])) == is_missed
        results.add(is_missed)
    assert results == {False, True}
