"""Controls run commands, Undo reverses them exactly, and the copied cell repeats them."""

from __future__ import annotations

import json
import random
from base64 import b64decode

import pytest

from kubelab import Cluster, views
from kubelab.explain.story import get_story
from kubelab.views.core.controls import dispatch
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.controls.traffic import list_running_loads
from kubelab.views.dashboard_view.tabs import TABS
from tests.support.page import Page
from tests.support.tiers import mark_others
from tests.views.worlds import seeds

WEB, NODE = ("Deployment", "default/web"), ("Node", "node-2")


def read_state(c):
    moment = c.moment()
    kinds = ("Pod", "Node", "Deployment", "Service", "Lease", "Event", "Job", "StatefulSet")
    events = [(one.ns, one.target, one.verb) for one in c.trace]
    return c.world.now, moment.revision, [moment.list(kind) for kind in kinds], events


def deploy_web(page):
    """Add an app with a Service, and wait until it runs."""
    assert page.use("add-deployment", {"cpu": "100m"}) == page.use("selected-expose") == ""
    page.ask("type", kind="feed", text="settle")


@pytest.fixture(scope="module")
def scene():
    c = Cluster()
    deploy_web(Page(c.show()))
    return c


@pytest.fixture
def c(scene):
    return scene.fork()


@pytest.fixture
def page(c):
    return Page(c.show())


@pytest.mark.slow
def test_a_new_app_is_selected_and_its_story_is_not_given_away():
    page = Page(Cluster().show())
    assert page.use("add-deployment") == ""
    assert page.head["selected"]["title"] == "Deployment web"
    assert (page.head["mode"], len(page.head["chapters"]["items"])) == ("now", 1)
    assert page.head["console"]["output"] == "deployment.apps/web created"


@pytest.mark.sweep
@pytest.mark.slow
@pytest.mark.parametrize("kind", ["", "Deployment", "Pod", "Service", "Node", "component"])
def test_every_control_works_with_its_defaults(c, kind):
    c.kubectl("rollout restart deployment web")
    c.settle()
    pod = c.moment().list("Pod", "default")[0]["metadata"]["name"]
    names = {"Pod": f"default/{pod}", "Node": "node-2", "component": "scheduler"}
    view = views.architecture(c).select(kind, names.get(kind, "default/web"))
    controls = [one for one in Page(view).list_commands() if one.name != "add-manifest"]
    view.live = None
    assert len(controls) >= 2
    for control in controls:
        _, error = dispatch.run_control(view.fork(), control, str(control.value), "")
        assert error == "", control.name


@pytest.mark.slow
@pytest.mark.parametrize(
    ("control", "value", "outcome"),
    mark_others(
        [
            ("crash", "", "container web keeps exiting"),
            ("init", "", "container setup keeps exiting"),
            ("unready", "", "The readiness probe fails"),
            ("leak", "", "OOMKilled"),
            ("needs-config", "", "ConfigMap settings does not exist"),
            ("node-selector", "", "no node fits: 3 nodes lack the label disk=ssd"),
            ("resources", {"cpu_requests": "9"}, "no room for the requested 9 CPU"),
        ],
        "sweep",
        keep=1,
    ),
)
def test_a_bad_version_has_the_effect_that_its_label_promises(page, control, value, outcome):
    page.select(*WEB)
    assert page.use(f"selected-{control}", value) == ""
    while page.ask("finish")["update"]["head"]["searching"]:
        pass
    assert outcome in page.head["sentence"]["text"]


@pytest.mark.slow
def test_the_headline_says_what_became_of_the_traffic(page):
    page.select(*WEB)
    page.use("selected-traffic")
    assert "All requests to web succeed" in page.head["sentence"]["why"]
    page.use("selected-deny")
    page.use("skip-10s")
    assert "100% of the requests to web fail" in page.head["sentence"]["why"]


@pytest.mark.slow
def test_a_blocked_drain_says_why_and_leaves_the_cordon(c, page):
    page.select(*WEB)
    page.use("selected-budget")
    page.ask("finish")
    page.select(*NODE)
    error = page.use("selected-drain")
    assert "disruption budget" in error and "node-2 drained" not in error
    assert "cordon" in page.head["chapters"]["items"][0][1]
    assert c.get("node/node-2")["spec"]["unschedulable"]


def act_at_random(page, chance):
    """Select something in some tab, and use one of the controls that this brings up."""
    page.select("tab", chance.choice(["map"] * 5 + ["scheduler", "etcd", "dns", "traffic"]))
    page.ask("now")
    moment, kind = page.live.root.cluster.moment(), chance.choice(["Pod", "Node", "Deployment"])
    for metadata in [one["metadata"] for one in moment.list(kind)][chance.randrange(3) :][:1]:
        page.select(kind, f"{metadata.get('namespace', '')}/{metadata['name']}".lstrip("/"))
    control = chance.choice([one for one in page.list_commands() if "skip" not in one.name])
    values = {"stepper": range(5), "toggle": ["", "true"], "choice": control.options}
    page.use(control.name, str(chance.choice(values.get(control.type) or [control.value])))


@pytest.mark.sweep
@pytest.mark.slow
@pytest.mark.parametrize("seed", seeds(3))
def test_undo_and_the_copied_cell_are_exact(seed):
    chance, c = random.Random(seed), Cluster(seed=seed)
    page, journal, before = Page(c.show()), get_journal(c), []
    deploy_web(page)
    for _ in range(8):
        twin, count = c.fork(), len(journal.done)
        act_at_random(page, chance)
        if len(journal.done) == count:
            assert read_state(c) == read_state(twin)
        elif chance.random() < 0.25:
            page.ask("undo")
            assert read_state(c) == read_state(twin)
        else:
            before.append(twin)
            page.select("tab", "map")
            page.ask("step")
    page.ask("run", seconds=1)
    namespace = {}
    exec(page.ask("copy")["cell"], namespace)
    assert read_state(namespace["c"]) == read_state(c)
    assert before
    for twin in reversed(before):
        page.ask("undo")
        assert read_state(c) == read_state(twin)
    # Timers, random numbers and the terminal are restored too, so the two share their future.
    script = "kubectl create deployment next --image=nginx; sleep 12; history"
    assert c.terminal(script) == twin.terminal(script)
    assert read_state(c) == read_state(twin)


@pytest.mark.slow
def test_a_refused_action_changes_nothing(c, page):
    before = read_state(c)
    manifest = "\n---\n".join(
        f"{{apiVersion: v1, kind: ConfigMap, metadata: {{name: {name}}}}}" for name in ("ok", "Bad")
    )
    assert 'The ConfigMap "Bad" is invalid' in page.use("add-manifest", {"text": manifest})
    assert "is invalid" in page.use("add-deployment", {"name": "a'; stop scheduler; echo '"})
    assert "whole number" in page.use("add-deployment", {"replicas": "9" * 5000})
    assert read_state(c) == before and not page.head["console"]["undo"]


@pytest.mark.slow
def test_text_stays_text_in_commands_and_in_the_cell(c):
    twin, page = c.fork(), Page(c.show())
    text = '$(stop scheduler) `x` \'""" \\n é'
    assert page.use("add-configmap", {"data": f"a={text}"}) == ""
    exec(page.ask("copy")["cell"], {"c": twin})
    assert twin.get("configmap/settings")["data"] == {"a": text}


@pytest.mark.slow
def test_typed_commands_and_the_editor_can_be_undone_and_copied(c):
    twin, page, before = c.fork(), Page(c.show()), read_state(c)
    page.ask("type", kind="feed", text="kubectl edit deployment web")
    text = page.head["console"]["editor"][1].replace("replicas: 3", "replicas: 1", 1)
    page.ask("type", kind="close_editor", text=text)
    assert "/1" in page.ask("type", kind="feed", text="kubectl get deploy")["screen"]
    exec(page.ask("copy")["cell"], {"c": twin})
    assert read_state(twin) == read_state(c)
    page.ask("undo")
    assert read_state(c) == before


@pytest.mark.slow
def test_undo_asks_before_it_discards_the_work_of_a_cell(c, page):
    page.use("add-node")
    c.kubectl("create configmap mine")
    assert "A cell" in page.ask("undo")["refusal"]["text"]
    assert "Add those changes" in page.ask("copy")["cell"]
    page.ask("undo", where="now")
    assert len(c.machines) == 3


def test_a_rewind_removes_later_actions(c, page):
    mark = len(c.trace)
    page.use("add-node")
    c.rewind(mark)
    assert page.ask("undo")["refusal"]["text"] == "There is nothing to undo."


@pytest.mark.slow
def test_the_past_is_changed_only_in_a_fork_which_all_tabs_show(c, page):
    page.select(*NODE)
    page.ask("back")
    page.ask("back")
    before = read_state(c)
    assert "the past" in page.use("selected-stop_node")
    assert page.use("selected-stop_node", where="copy") == ""
    for tab in ("etcd", "map"):
        page.select("tab", tab)
        assert page.head["mode"] == "fork"
        assert page.live.view.cluster.world.components["kubelet/node-2"].stopped
    page.ask("leave")
    assert page.head["mode"] == "past" and read_state(c) == before


@pytest.mark.sweep
@pytest.mark.slow
@pytest.mark.native
def test_a_served_cluster_goes_back_only_in_a_fork_and_its_follower_changes_a_copy(c, tmp_path):
    config = str(tmp_path / "config")
    with c.serve(kubeconfig=config) as server:
        page = Page(c.show())
        page.use("add-node")
        assert "Real clients" in page.ask("undo")["refusal"]["text"]
        page.ask("undo", where="copy")
        assert (len(c.machines), len(page.live.view.cluster.machines)) == (4, 3)
        follower = Cluster.follow(server.context, config)
        try:
            page = Page(follower.show())
            page.select(*WEB)
            assert "real cluster" in page.use("selected-replicas", "1")
            assert "refusal" in page.ask("type", kind="feed", text="kubectl delete deploy web")
            assert page.use("selected-replicas", "1", where="copy") == ""
        finally:
            follower.unfollow()
    clusters = (c, page.live.view.cluster)
    assert [one.get("deployment/web")["spec"]["replicas"] for one in clusters] == [3, 1]


@pytest.mark.slow
def test_the_tabs_share_the_selection_and_the_moment(c, page):
    page.select("Pod", f"default/{c.moment().list('Pod', 'default')[0]['metadata']['name']}")
    page.ask("back")
    first = page.head
    for tab in reversed(TABS):
        page.select("tab", tab)
        assert (page.head["tab"], page.head["event"]) == (tab, first["event"])
        assert page.head["selected"]["name"] == first["selected"]["name"]
    assert page.head["sentence"] == first["sentence"]


@pytest.mark.slow
def test_step_in_python_keeps_its_size(c):
    c.kubectl("scale deployment web --replicas=5")
    board, bench = views.cluster(c.fork()), c.show()
    page = Page(bench)
    for _ in range(5):
        assert bench.step().cursor.event == board.step().cursor.event == page.head["event"]
    assert page.head["by"] == "chapter"


@pytest.mark.slow
def test_save_keeps_other_files_and_can_download(c, page, tmp_path):
    path = tmp_path / "mine.kubelab"
    path.write_text("earlier work")
    assert "already exists" in page.use("save", {"file": str(path)})
    assert page.use("save", {"file": str(path), "replaces": "true"}) == ""
    assert Cluster.open(path).get("deployment/web")
    assert (tmp_path / "mine.previous.kubelab").read_text() == "earlier work"
    get_journal(c).downloads = True
    page.use("save", {"file": "other"})
    path.write_bytes(b64decode(page.reply["download"]["data"]))
    assert Cluster.open(path).get("deployment/web")


@pytest.mark.slow
@pytest.mark.native
def test_the_widget_has_observable_traits(c):
    view, seen = c.show(), []
    view.widget.observe(lambda change: seen.append(change.new), ["selection", "step"])
    view.select(*NODE).back(2)
    assert seen == [NODE, view.cursor.event]
    view.widget.selection, view.widget.step = WEB, 900
    assert (view.desk.selection, view.cursor.event) == (WEB, 900)
    with pytest.raises(ValueError, match="there is no event"):
        view.widget.step = 10**9
    assert view.widget.step == 900


@pytest.mark.parametrize(
    ("line", "error"),
    [
        ("stop", "usage: stop COMPONENT"),
        ("stop_node nope", "there is no node 'nope'"),
        ("load http://web/ fast", "rps must be"),
        ("add_node nope", "not found"),
        ("add_node cpu=lots", "cpu must be a positive quantity"),
        ("add_node memory=0", "memory must be a positive quantity"),
        ("add_node gpu=1", "usage: add_node"),
        ("add_node node-1 node-2", "usage: add_node"),
        ("skip soon", "is not a duration"),
    ],
)
def test_a_verb_explains_a_bad_argument(c, line, error):
    output = c.terminal(line)
    assert output.status == 1 and error in output


@pytest.mark.slow
def test_the_command_line_shows_what_an_action_did_without_its_waits(page):
    page.use("add-namespace")
    console = page.head["console"]
    assert console["command"].startswith("kubectl create namespace")
    assert console["command"].endswith("--namespace=team")
    assert console["output"] == "deployment.apps/team created"
    page.use("skip-10s")
    assert page.head["console"]["command"] == "skip 10s"


@pytest.mark.slow
def test_each_action_has_its_own_story_even_after_undo(c, page):
    starts = []
    for action in (("selected-replicas", "4"), ("add-node", ""), ("selected-replicas", "5")):
        page.select(*WEB)
        size = len(c.trace)
        assert page.use(*action) == ""
        starts.append(get_story(c, len(c.trace)).start)
        assert starts[-1] > size
    page.ask("undo")
    assert get_story(c, len(c.trace)).start == starts[1]


def test_the_commands_of_one_action_share_a_story(c):
    journal = get_journal(c)
    commands = [f"kubectl create configmap {name}" for name in "ab"]
    for command in commands:
        journal.run([command])
    journal.undo()
    journal.undo()
    journal.run(commands)
    assert get_story(c, len(c.trace)).start <= journal.entries[0].end.last_event.id


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "outcome"), [("fill_disk", "disk-pressure"), ("stop_node", "unreachable")]
)
def test_a_second_end_continues_a_fault_just_before_the_last_action(c, page, fault, outcome):
    page.select(*NODE)
    assert page.use(f"selected-{fault}") == page.use("add-configmap") == ""
    while (head := page.ask("finish")["update"]["head"])["searching"]:
        pass
    assert "still affecting node-2: press Step or End" in head["sentence"]["why"]
    while page.ask("finish")["update"]["head"]["searching"]:
        pass
    assert outcome in str(c.get("node/node-2")["spec"])


@pytest.mark.slow
def test_a_larger_node_takes_a_pod_that_fits_nowhere_else(c, page):
    page.use("add-deployment", {"name": "big", "replicas": "1", "cpu": "6"})
    assert page.use("add-sized-node") == ""
    c.run(30)
    assert c.get("deployment/big")["status"]["readyReplicas"] == 1
    assert c.get("node/node-4")["status"]["allocatable"]["memory"] == "16Gi"


@pytest.mark.slow
def test_an_action_of_several_commands_ends_on_a_summary(page):
    assert page.use("add-configured-app") == ""
    assert page.head["summary"] and "is running with" in page.head["sentence"]["text"]


def test_typed_output_opens_only_if_it_does_not_fit_beside_its_command(page):
    assert page.ask("type", kind="feed", text="kubectl get pods")["shows_output"]
    assert not page.ask("type", kind="feed", text="kubectl create ns a")["shows_output"]
    assert page.head["console"]["output"] == "namespace/a created"


@pytest.mark.slow
@pytest.mark.parametrize("line", ["etcdctl snapshot restore a.db", "kubectl oops", "touch a"])
def test_a_command_that_never_reaches_the_cluster_leaves_the_ending_in_place(page, line):
    page.ask("type", kind="feed", text="kubectl scale deployment web --replicas=5")
    page.ask("finish")
    ending = page.head["sentence"]["text"]
    assert page.ask("type", kind="feed", text=line).get("shows_output") is not False
    assert page.head["sentence"]["text"] == ending and "5 pods" in ending
    assert page.head["console"]["command"] == line


@pytest.mark.slow
@pytest.mark.parametrize("tab", ["map", "owners"])
def test_a_deleted_pod_is_selected_until_it_is_gone(c, page, tab):
    pod = "default/" + c.moment().list("Pod", "default")[0]["metadata"]["name"]
    page.select("Pod", pod)
    page.use("selected-delete")
    assert page.head["selected"]["name"] == pod
    page.select("tab", tab)
    page.live.view.run(40)
    if tab != "map":
        page.select("tab", "map")
    assert page.live.view.desk.selection is None
    page.ask("undo")
    assert page.head["selected"]["name"] == pod


def test_the_request_tab_asks_for_a_url_and_sends_it_from_a_running_pod(page):
    page.select("tab", "request")
    assert "Enter a URL" in page.head["sentence"]["text"]
    page.use("url", "http://web/")
    assert "Press Step to send it" in page.head["sentence"]["text"]
    assert page.live.view.step().settle().frame["end"] == "answer 200"


@pytest.mark.slow
def test_isolating_the_leader_elects_another(c, page):
    page.select("tab", "etcd")
    assert page.use("members-3") == page.use("isolate-leader") == ""
    leaders = [n for n in (1, 2, 3) if c.world.components[f"etcd-{n}"].is_leader]
    assert leaders in ([2], [3])


def read_rows(c, kind):
    rows = views.architecture(c).frame["objects"]
    return {row["title"]: row["status"] for row in rows if row["kind"] == kind}


@pytest.mark.slow
def test_a_changed_configmap_reaches_a_container_only_after_a_restart(c, page):
    assert page.use("add-configured-app") == page.use("selected-data", {"value": "red"}) == ""
    c.settle()
    pod = c.moment().list("Pod", "default", "app=app")[0]["metadata"]["name"]
    page.select("Pod", f"default/{pod}")
    assert page.use("selected-env") == ""
    assert "COLOR=blue" in get_journal(c).last_output
    assert page.use("selected-kill") == page.use("skip-1m") == page.use("selected-env") == ""
    assert "COLOR=red" in get_journal(c).last_output
    assert read_rows(c, "Pod")[pod] == "ready, 1 restart"
    assert list(read_rows(c, "ConfigMap")) == ["app"]


@pytest.mark.slow
def test_deleting_a_namespace_deletes_its_app(c, page):
    assert page.use("add-namespace") == page.use("add-namespace") == ""
    assert page.use("selected-delete") == ""
    assert read_rows(c, "Namespace") == {"team": "Active", "team2": "Terminating"}
    c.run(60)
    assert set(read_rows(c, "Deployment")) == {"web", "team", "coredns"}


@pytest.mark.slow
def test_the_map_shows_the_status_of_jobs_and_claims(c, page):
    assert page.use("add-job") == page.use("add-job", {"result": "fails", "seconds": "1"}) == ""
    assert read_rows(c, "Job")["batch"] == "0 of 1 done"
    assert page.use("add-statefulset", {"replicas": "1"}) == ""
    c.run(90)
    assert read_rows(c, "Job") == {"batch": "Complete", "batch2": "Failed"}
    assert read_rows(c, "PersistentVolumeClaim") == {"data-db-0": "Bound"}


def test_an_unchanged_form_says_so_until_the_next_action(page):
    page.select(*NODE)
    assert page.use("selected-labels") == ""
    assert "Nothing was changed" in page.head["alert"]
    assert page.use("selected-labels", {"labels": "disk=ssd"}) == page.head["alert"] == ""


def finish(page):
    """Press End, and return the text above the picture."""
    while page.ask("finish")["update"]["head"]["searching"]:
        pass
    return "{what} {why}".format_map(page.head["sentence"])


def select_first(page, kind):
    first = page.live.root.cluster.moment().list(kind, "default")[0]
    page.select(kind, f"default/{first['metadata']['name']}")


def select_coredns(page):
    names = page.live.root.cluster.world.components
    page.select("component", next(name for name in names if name.startswith("coredns/")))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "control", "value", "outcome"),
    [
        (
            "ReplicaSet",
            "delete",
            "",
            "ReplicaSet web-567cd74cd7 was created again. web is back to 3 pods",
        ),
        ("Pod", "kill", "", "The kubelet has restarted the container in pod web-"),
        ("Pod", "labels", {"labels": "app=debug"}, "web has released pod web-"),
        ("Deployment", "orphan", "", "is gone, but has left 3 pods running"),
    ],
)
def test_the_ending_says_what_has_changed(page, kind, control, value, outcome):
    select_first(page, kind)
    assert page.use(f"selected-{control}", value) == ""
    assert outcome in finish(page)


@pytest.mark.slow
def test_the_ending_survives_an_undo_in_another_tab():
    page = Page(Cluster().show())
    page.use("add-deployment")
    finish(page)
    before = page.head["sentence"]
    page.select("tab", "dns")
    page.use("look-up")
    page.ask("undo")
    page.select("tab", "map")
    assert page.head["sentence"] == before


@pytest.mark.slow
def test_a_request_by_name_needs_coredns(page):
    select_first(page, "Pod")
    assert page.use("selected-request") == ""
    select_coredns(page)
    assert page.use("selected-scale") == ""
    select_first(page, "Pod")
    assert "Could not resolve host" in page.use("selected-request")


@pytest.mark.slow
@pytest.mark.parametrize(("service", "namespace"), [("vote", "default"), ("front", "poll")])
def test_a_pods_request_goes_to_the_port_of_its_service(service, namespace):
    cluster = Cluster(nodes=1)
    cluster.kubectl("create namespace poll")
    cluster.kubectl(f"create deployment vote --image=nginx -n {namespace}")
    flags = f"--name={service} --port=8080 --target-port=80 -n {namespace}"
    cluster.kubectl(f"expose deployment vote {flags}")
    cluster.settle()
    pod = cluster.kubectl(f"get pods -n {namespace} -o name").strip().removeprefix("pod/")
    page = Page(views.dashboard(cluster))
    page.select("Pod", f"{namespace}/{pod}")
    assert page.use("selected-request") == ""
    assert f"http://{service}:8080/" in page.head["sentence"]["text"]


@pytest.mark.slow
@pytest.mark.parametrize("target", [80, "http"])
def test_a_request_to_a_headless_service_goes_to_the_pods_port(target):
    cluster = Cluster(nodes=1)
    container = {"name": "vote", "image": "nginx", "ports": [{"name": "http", "containerPort": 80}]}
    metadata, spec = {"name": "vote", "labels": {"app": "vote"}}, {"containers": [container]}
    cluster.apply({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})
    cluster.kubectl(f"expose pod vote --cluster-ip=None --port=8080 --target-port={target}")
    cluster.settle()
    page = Page(views.dashboard(cluster))
    page.select("Pod", "default/vote")
    assert page.use("selected-request") == ""
    assert "http://vote/" in page.head["sentence"]["text"]


@pytest.mark.slow
def test_traffic_can_be_stopped_after_its_service_has_become_headless():
    cluster = Cluster(nodes=1)
    cluster.kubectl("run vote --image=nginx")
    cluster.kubectl("expose pod vote --port=8080 --target-port=80")
    cluster.settle()
    page = Page(views.dashboard(cluster))
    page.select("Service", "default/vote")
    for control in ("selected-traffic", "selected-headless", "selected-stop-traffic"):
        assert page.use(control) == ""
    assert list_running_loads(cluster) == {}


@pytest.mark.slow
def test_a_restarted_dns_server_is_not_called_stopped(page):
    select_coredns(page)
    page.use("selected-stop")
    ending = finish(page)
    assert "restarted the container in pod coredns" in ending and "is stopped" not in ending


@pytest.mark.slow
@pytest.mark.parametrize(("name", "count"), [("scheduler", 4), ("kube-proxy/node-1", 3)])
def test_a_group_of_components_stops_and_starts_together(c, page, name, count):
    page.select("component", name)
    for verb, expected in (("stop", count), ("start", 0)):
        assert page.use(f"selected-{verb}-all") == ""
        assert sum(one.stopped for one in c.world.components.values()) == expected


@pytest.mark.slow
def test_etcd_loses_its_quorum_on_the_map(page):
    page.select("component", "etcd-1")
    assert page.use("selected-members-3") == page.use("selected-lose-quorum") == ""
    assert "etcdserver" in page.use("add-configmap")


@pytest.mark.slow
def test_a_pod_that_uses_up_the_memory_is_evicted(c, page):
    page.select(*NODE)
    assert page.use("selected-fill-memory") == ""
    c.run(20)
    assert c.get("pod/hog-node-2")["status"]["reason"] == "Evicted"


def test_a_pod_that_names_its_node_needs_no_scheduler(c, page):
    c.faults.stop("scheduler")
    assert page.use("add-pod", {"nodeName": "node-3"}) == ""
    c.run(10)
    assert c.get("pod/solo")["status"]["phase"] == "Running"


@pytest.mark.slow
def test_the_bar_of_an_etcd_member_names_it_and_offers_to_break_the_quorum(c, page):
    def list_buttons():
        return [one["name"] for one in page.head["controls"]["selection"]]

    page.select("component", "etcd-1")
    assert page.head["selected"]["title"] == "etcd"
    page.use("selected-members-3")
    assert page.head["selected"]["title"] == "etcd-1"
    assert "selected-lose-quorum" in list_buttons()
    assert page.use("selected-lose-quorum") == ""
    assert sum(one.stopped for one in c.world.components.values()) == 2
    assert "selected-lose-quorum" not in list_buttons()


@pytest.mark.slow
def test_the_lookups_controls_stay_in_place_while_coredns_is_scaled(c, page):
    def find_field():
        return next(one["at"] for one in page.head["controls"]["picture"] if one["name"] == "name")

    page.select(*WEB)
    page.select("tab", "dns")
    place = find_field()
    for count in ("1", "0"):
        assert page.use("coredns", count) == ""
        assert find_field() == place
    page.live.view.end()
    assert "cannot be resolved" in page.head["sentence"]["text"]


def list_menu(page):
    return [one["label"] for one in page.head["controls"]["selection"]]


@pytest.mark.slow
def test_a_menu_starts_with_the_likeliest_question_and_its_answer_is_drawn(c, page):
    pod = c.moment().list("Pod", "default")[0]
    name, node = f"default/{pod['metadata']['name']}", pod["spec"]["nodeName"]
    page.select("Pod", name)
    assert list_menu(page)[0] == f"Why is it on {node}?" and list_menu(page)[-1] == "More"
    page.use("why")
    assert page.live.view.kind.name == "scheduler" and node in page.head["sentence"]["text"]
    page.select("tab", page.head["tabs"][-1]["target"])
    assert (page.head["tab"], len(page.head["tabs"])) == ("map", 5)
    assert page.use(f"power-{node}") == page.use("skip-6m") == ""
    page.select("Pod", name)
    assert list_menu(page) == [
        "Why is it still here?",
        "Force delete",
        "Show how it was admitted",
        "Show its key in etcd",
        "More",
    ]
    page.use("why")
    assert f"{node} is powered off" in page.head["sentence"]["text"]


@pytest.mark.slow
def test_the_panes_of_the_etcd_tab_switch_in_a_fork_too(c, page):
    page.select("tab", "etcd")
    page.ask("fork")
    for pane in ("raft", "etcd"):
        assert page.use(f"pane-{pane}") == ""
        assert (page.live.view.kind.name, page.head["mode"]) == (pane, "fork")
        assert [one["name"] for one in page.head["tabs"] if one["is_current"]] == ["etcd"]


@pytest.mark.slow
@pytest.mark.parametrize(
    "command",
    mark_others([None, ["test", "!", "-e", "/tmp/x"], ["cat", "/etc/passwd"]], "sweep", keep=1),
)
def test_a_pod_fails_its_readiness_probe_and_passes_it_again(c, page, command):
    page.select(*WEB)
    page.use("selected-probe")
    if command:
        probe = {"httpGet": None, "exec": {"command": command}}
        pod = {"spec": {"containers": [{"name": "web", "readinessProbe": probe}]}}
        c.kubectl(["patch", "deployment", "web", "-p", json.dumps({"spec": {"template": pod}})])
    c.run(90)
    select_first(page, "Pod")
    for control, ready in (("fail-probe", 2), ("pass-probe", 3)):
        assert page.use(f"selected-{control}") == ""
        finish(page)
        assert c.get("deployment/web")["status"]["readyReplicas"] == ready


@pytest.mark.slow
def test_traffic_right_after_expose_does_not_fail():
    page = Page(Cluster().show())
    for control in ("add-deployment", "selected-expose", "selected-traffic"):
        assert page.use(control) == ""
    stats = page.live.root.cluster.load.stats()
    assert stats.requests and not stats.errors


@pytest.mark.slow
def test_a_still_shows_the_values_on_the_picture_and_a_page_does_not_show_them_twice(c):
    view = c.show().select("tab", "etcd")
    svg = view.innermost.state()["picture"].svg()
    assert ">Keys<" in svg and ">Members<" not in svg
    assert not [key for key in Page(view).whole["order"] if key.startswith("control/")]


@pytest.mark.slow
def test_an_added_stateful_set_uses_the_service_that_the_user_has_created():
    c = Cluster()
    c.kubectl("create service clusterip db --clusterip=None")
    assert Page(c.show()).use("add-statefulset") == ""
    assert c.get("statefulset/db")["spec"]["serviceName"] == "db"


@pytest.mark.slow
@pytest.mark.parametrize("other", ["shop", "default"])
def test_add_looks_for_names_in_the_current_namespace(other):
    c = Cluster()
    c.kubectl("create namespace shop")
    c.kubectl(f"create service clusterip db --clusterip=None -n {other}")
    c.kubectl("config set-context --current --namespace=shop")
    page = Page(c.show())
    assert [page.use("add-statefulset") for _ in range(2)] == ["", ""]
    for kind in ("statefulset", "service"):
        names = c.kubectl(f"get {kind} -n shop -o jsonpath={{..metadata.name}}").split()
        assert {"db", "db2"} <= set(names)
