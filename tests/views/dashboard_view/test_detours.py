"""Looking inside a component is a detour, from which the map goes on where it was left."""

from __future__ import annotations

import json

import pytest

from kubelab import Cluster, views
from kubelab.addons.ingress.nginx import MANIFEST
from kubelab.explain.records.actions import REQUEST_VERBS
from kubelab.learn.playground import session
from kubelab.views.core.widgets import bookmark
from tests.support.page import Page
from tests.support.tiers import mark_others

CREATE = "kubectl create deployment shop --image=nginx:1.27 --replicas=2"
EXPOSE = "kubectl expose deployment web --port=81 --target-port=80 --name=front"
REQUEST = "kubectl exec client -- wget -qO- web"
CLAIMS = """\
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      containers: [{name: db, image: redis, volumeMounts: [{name: data, mountPath: /data}]}]
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
"""
THROWAWAY = "kubectl run tmp --rm -it --image=busybox --restart=Never -- wget -qO- web"
# The line that sends each request, and what has to exist before.
REQUESTS = {
    "exec": (REQUEST, ""),
    "throwaway": (THROWAWAY, ""),
    "finished": (THROWAWAY.replace(" --rm", ""), ""),
    "job": ("kubectl create job fetch --image=busybox -- wget -qO- web", ""),
    "refused": (
        "kubectl exec client -- wget -qO- pay",
        "kubectl expose deployment web --name=pay --port=80 --target-port=8080",
    ),
    "no endpoints": (
        THROWAWAY.replace("- web", "- empty"),
        "kubectl create service clusterip empty --tcp=80",
    ),
    "wrong port": ("kubectl exec client -- wget -T 2 -qO- web:81", ""),
    "ingress": (
        "kubectl exec client -- wget -qO- ingress-nginx-controller.ingress-nginx",
        "kubectl apply -f nginx.yaml; skip 70s\n"
        "kubectl create ingress web --class=nginx '--rule=/*=web:80'",
    ),
}
ALWAYS = {"api_server", "dns", "request"}
# The line that begins each story.
STORIES = {
    "create": CREATE,
    "expose": EXPOSE,
    "rollout": "kubectl set image deployment web nginx=nginx:1.28",
    "lookup": "kubectl exec client -- nslookup web",
    "wrong name": "kubectl exec client -- wget -qO- wbe",
    "no node": "kubectl set resources deployment web --requests=cpu=99",
    "quota": f"kubectl create quota few --hard=pods=4; {CREATE}",
    "claims": "kubectl apply -f db.yaml",
    "power cut": "stop_node node-1",
    **{name: line for name, (line, _) in REQUESTS.items()},
}


@pytest.fixture(scope="module")
def base():
    cluster = Cluster(nodes=3)
    cluster.kubectl("create deployment web --image=nginx:1.27 --replicas=2")
    cluster.kubectl("expose deployment web --port=80")
    cluster.kubectl("run client --image=busybox -- sleep infinity")
    cluster.settle()
    cluster.run(10)
    return cluster


def enter(base, line):
    """Type a line into a new workbench."""
    cluster = base.fork()
    cluster.terminal_session.write_file("/home/learner/db.yaml", CLAIMS)
    if setup := dict(REQUESTS.values()).get(line):
        cluster.terminal_session.write_file("/home/learner/nginx.yaml", MANIFEST.read_text())
        cluster.terminal(f"{setup}\nskip 10s")
    page = Page(views.dashboard(cluster))
    page.ask("type", kind="feed", text=line)
    return page


def begin(base, line):
    """Type a line into a new workbench, and show the first chapter of its story."""
    page = enter(base, line)
    if page.head["is_over"] or page.head["chapters"]["at"]:
        page.ask("replay")
    return page


def press(page, command="step"):
    while page.ask(command)["update"]["head"]["searching"]:
        pass


def read_screen(page):
    return page.head["sentence"]["text"], page.live.view.picture().svg()


def get_headline(page):
    return page.head["sentence"]["what"]


def list_labels(page):
    return [item[0] for item in page.head["chapters"]["items"]]


def step_to(page, label):
    while list_labels(page)[page.head["chapters"]["at"]] != label:
        assert not page.head["is_over"]
        press(page)
    return page


def follow_link(page, component, tab):
    """Choose a component's question, and return its label."""
    page.select("component", component)
    label = next(one["label"] for one in page.head["controls"]["selection"] if one["name"] == tab)
    page.use(tab)
    return label


def list_ways_in(cluster):
    """List each component with its view. Without a component, the user clicks the tab."""
    coredns = next(name for name in cluster.world.components if name.startswith("coredns/"))
    links = [("apiserver-1", "api_server"), ("scheduler", "scheduler"), (coredns, "dns")]
    proxies = [(f"kube-proxy/node-{number}", "request") for number in (1, 2, 3)]
    kubelets = [(f"kubelet/node-{number}", "node") for number in (1, 2)]
    return [*links, *proxies, *kubelets, ("", "scheduler"), ("", "dns")]


def take_detours(page):
    """Step through every detour of the chapter that is shown, and return each tab's tracks."""
    cluster, taken = page.live.view.cluster, {}
    for component, tab in list_ways_in(cluster):
        before = read_screen(page), page.head["mode"], len(cluster.trace), cluster.world.now
        follow_link(page, component, tab) if component else page.select("tab", tab)
        if page.live.view.player.detour:
            taken.setdefault(tab, []).append(list_labels(page))
            for index in range(count := len(list_labels(page))):
                assert (page.head["tab"], page.head["chapters"]["at"]) == (tab, index)
                assert page.head["leads_back"] == (index == count - 1)
                assert not (page.head["is_at_end"] or page.head["is_over"] or page.head["alert"])
                screen = read_screen(page)
                press(page)
                assert read_screen(page) != screen
        else:
            assert not (component and tab in ALWAYS)
            page.select("tab", "map")
        assert page.head["tab"] == "map" and not (page.head["leads_back"] or page.head["selected"])
        after = read_screen(page), page.head["mode"], len(cluster.trace), cluster.world.now
        assert after == before, (component, tab)
    return taken


def assert_follows_request(tracks):
    assert all(one[0] == "resolv.conf" for one in tracks["dns"])
    assert all(one[0] == "Rules" for one in tracks["request"])
    assert any(one[-1] == "Response" for one in tracks["request"])


@pytest.mark.sweep
@pytest.mark.parametrize("story", STORIES)
def test_detours_leave_the_story_complete_and_in_order(base, story):
    page, plain = begin(base, STORIES[story]), begin(base, STORIES[story])
    while True:
        tracks = take_detours(page)
        assert set(tracks) >= ALWAYS
        # A Job's pod has yet to send its request when the story begins.
        if story in REQUESTS and (story != "job" or "DNS" in list_labels(page)):
            assert_follows_request(tracks)
        screen = read_screen(page)
        assert (screen, list_labels(page)) == (read_screen(plain), list_labels(plain))
        if plain.head["is_over"]:
            break
        press(page), press(plain)
        assert read_screen(page) != screen
    # Until the ending, the scheduler's or a kubelet's work may be still to come.
    assert set(tracks) == {*ALWAYS, "scheduler", "node"}


@pytest.mark.slow
def test_a_throwaway_client_has_one_story_in_which_its_request_can_be_followed(base):
    page = enter(base, THROWAWAY)
    assert get_headline(page) == "The request to web gets HTTP 200."
    tracks = take_detours(page)
    assert_follows_request(tracks)
    assert tracks["scheduler"] == [["Queue", "Filter", "Score", "Bind"]]
    press(page, "finish")
    assert get_headline(page) == "The request to web gets HTTP 200."
    press(page, "replay")
    labels = list_labels(page)
    assert get_headline(page) == "You create pod tmp."
    assert labels.index("DNS") < labels.index("Response") < labels.index("Delete")
    assert views.traffic(page.live.view.cluster).frame["pod"] == "default/tmp"


@pytest.mark.slow
@pytest.mark.parametrize("has_shell", mark_others([False, True], "sweep", keep=1))
def test_each_component_shows_all_its_work_after_commands_in_quick_succession(has_shell):
    page = Page(views.dashboard(Cluster(nodes=3)))
    shell = ["kubectl run tmp --rm -it --image=busybox -- sh", "wget -qO- web", "exit"]
    page.ask("type", kind="feed", text="kubectl create deployment web --image=nginx --replicas=3")
    for line in ("kubectl expose deploy web --port=80", *(shell if has_shell else [THROWAWAY])):
        page.ask("type", kind="feed", text=line)
    for node, pod in (("node-1", "default/tmp"), ("node-2", "default/web-")):
        follow_link(page, f"kubelet/{node}", "node")
        assert page.live.view.frame["pod"].startswith(pod)
        assert list_labels(page)[:4] == ["Mount", "Sandbox", "Image pull", "Start"]
        for _ in list_labels(page):
            assert get_headline(page).startswith(f"The kubelet on {node} ")
            press(page)
    follow_link(page, "scheduler", "scheduler")
    assert get_headline(page) == "The scheduler takes tmp from its queue."
    page.select("tab", "map")
    follow_link(page, "apiserver-1", "api_server")
    # After a shell, the deletion is a story of its own.
    assert page.live.view.frame["method"] == ("DELETE" if has_shell else "POST")


@pytest.mark.slow
def test_kube_proxy_shows_its_rules_before_any_request(base):
    page = enter(base, STORIES["lookup"])
    follow_link(page, "kube-proxy/node-2", "request")
    assert get_headline(page).startswith("The rules on node-2 send requests for Service web")


@pytest.mark.slow
@pytest.mark.parametrize("story", mark_others(REQUESTS, "sweep", keep=["finished"]))
def test_step_never_repeats_a_recorded_request(base, story):
    page = enter(base, REQUESTS[story][0])
    press(page, "finish")
    cluster = page.live.view.cluster
    size = len(cluster.trace)
    sent = [one for one in cluster.trace if one.verb == "curl" and one.detail.get("tool") == "wget"]
    client, (name, _, home) = sent[-1].detail["pod"], sent[-1].detail["host"].partition(".")
    service = "Service", f"{home or 'default'}/{name}"
    ways = [(service, "request"), (service, "why"), (("", ""), "")]
    ways += [(("Pod", client), "request")] * ("--rm" not in REQUESTS[story][0])
    for item, link in ways:
        page.select(*item)
        page.use(link) if link else page.select("tab", "request")
        assert link != "request" or (
            page.live.view.player.detour and not page.head["chapters"]["at"]
        )
        for _ in range(6):
            assert not page.ask("step").get("refusal")
        page.select("tab", "map")
    page.select("tab", "dns")
    for _ in range(8):
        assert not page.ask("step").get("refusal")
    assert not any(one.verb in REQUEST_VERBS for one in cluster.trace[size:])


@pytest.mark.slow
def test_a_request_can_be_followed_after_a_cell_has_run_the_cluster(base):
    cluster = base.fork()
    cluster.kubectl(THROWAWAY.removeprefix("kubectl "))
    cluster.run(5)
    page = Page(views.dashboard(cluster))
    follow_link(page, "kube-proxy/node-1", "request")
    assert list_labels(page)[0] == "Rules" and page.live.view.player.detour.at == 0


@pytest.mark.slow
def test_a_url_that_is_typed_in_a_detour_is_sent(base):
    page = begin(base, CREATE)
    follow_link(page, "kube-proxy/node-1", "request")
    page.use("url", "http://web/")
    press(page, "finish")
    assert page.live.view.frame["end"] == "answer 200"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("count", "rest"), [(3, ["Pod 2", "Pod 3"]), (12, ["Pod 2", "9 decisions", "Pod 12"])]
)
def test_the_scheduler_places_all_pods_of_its_chapter(base, count, rest):
    page = step_to(begin(base, CREATE.replace("=2", f"={count}")), "Scheduled")
    follow_link(page, "scheduler", "scheduler")
    assert list_labels(page) == ["Queue", "Filter", "Score", "Bind", *rest]
    assert f"{count - 1} more pods to come" in read_screen(page)[1]
    page.ask("chapter", index=len(rest) + 3)
    assert get_headline(page) == f"The scheduler has bound the {count} pods of shop to 3 nodes."
    assert page.head["leads_back"]


@pytest.mark.slow
def test_the_scheduler_opens_on_the_queue_of_the_clicked_pod(base):
    page = step_to(begin(base, CREATE), "Scheduled")
    pod = page.live.view.cursor.chapter.milestones[-1].subject.key
    page.select("Pod", pod)
    page.select("tab", "scheduler")
    assert list_labels(page) == ["Queue", "Filter", "Score", "Bind"]
    assert f"takes {pod.partition('/')[2]} from its queue" in get_headline(page)
    page.ask("chapter", index=2)
    press(page, "back")
    assert page.head["chapters"]["at"] == 1 and page.head["mode"] == "now"
    press(page, "finish")
    assert page.head["tab"] == "map" and "shop is running" in get_headline(page)


@pytest.mark.slow
@pytest.mark.parametrize("way", ["question", "tab", "pod"])
def test_the_scheduler_opens_on_an_earlier_decision_in_a_later_chapter(base, way):
    page = step_to(begin(base, CREATE), "Scheduled")
    pod = page.live.view.cursor.chapter.milestones[-1].subject.key
    step_to(page, "Ready")
    if way == "question":
        follow_link(page, "scheduler", "scheduler")
    else:
        page.select(*(("Pod", pod) if way == "pod" else ("", "")))
        page.select("tab", "scheduler")
    name = pod.partition("/")[2] if way == "pod" else ""
    assert f"{name} from its queue" in get_headline(page)
    press(page, "back")
    assert page.head["tab"] == "map" and "Ready" in get_headline(page)


@pytest.mark.slow
def test_kube_proxy_opens_on_its_last_update_in_a_later_chapter(base):
    page = step_to(begin(base, STORIES["rollout"]), "Scaled down")
    chapter = get_headline(page)
    follow_link(page, "kube-proxy/node-2", "request")
    assert "kube-proxy on node-2 adds a rule" in get_headline(page)
    press(page)
    assert (page.head["tab"], get_headline(page)) == ("map", chapter)


@pytest.mark.slow
def test_the_api_server_opens_the_chapters_request_or_else_the_command(base):
    page = step_to(begin(base, CREATE), "Pods created")
    assert follow_link(page, "apiserver-1", "api_server") == "How does it handle a request?"
    assert page.live.view.frame["path"].endswith("/pods")
    page.select("tab", "map")
    step_to(page, "Scheduled")
    assert follow_link(page, "apiserver-1", "api_server") == "How did it handle your request?"
    assert "/deployments" in page.live.view.frame["path"]


@pytest.mark.slow
def test_a_pods_menu_leads_to_its_admission_and_not_to_a_later_request(base):
    page = begin(base, "kubectl label pod client color=blue")
    page.select("Pod", "default/client")
    page.use("admission")
    assert page.live.view.frame["method"] == "POST"
    step_to(page, "Mutating admission")
    assert "DefaultTolerationSeconds" in json.dumps(page.live.view.frame)


@pytest.mark.slow
@pytest.mark.parametrize("line", [EXPOSE, REQUEST])
@pytest.mark.parametrize("label", ["chapter", "Done"])
def test_kube_proxy_opens_on_the_rules_of_its_own_node(base, line, label):
    chapter = "Rules" if line == EXPOSE else "Response"
    page = step_to(begin(base, line), chapter if label == "chapter" else label)
    for node in ("node-1", "node-2", "node-3"):
        follow_link(page, f"kube-proxy/{node}", "request")
        assert f"on {node} " in get_headline(page)
        page.select("tab", "map")


@pytest.mark.slow
def test_a_kubelet_opens_on_its_node_and_on_the_chapters_pod(base):
    page = begin(base, CREATE)
    for label in ("Create", "Scheduled", "Ready"):
        chapter = step_to(page, label).live.view.cursor.chapter
        placed = {one.subject.key for one in chapter.milestones if one.subject.kind == "Pod"}
        shown = set()
        for node in ("node-1", "node-2", "node-3"):
            follow_link(page, f"kubelet/{node}", "node")
            frame = page.live.view.frame
            assert (frame["node"] or frame["bound"]) == node
            shown.add(frame["pod"])
            page.select("tab", "map")
        assert placed <= shown
    press(page := begin(base, "add_node"), "finish")
    follow_link(page, "kubelet/node-4", "node")
    assert get_headline(page) == "Node node-4 has no pods."


@pytest.mark.slow
@pytest.mark.parametrize(
    ("line", "label", "stages"),
    [
        ("kubectl run solo --image=redis", "Image pull", ["Mount", "Sandbox", "Image pull"]),
        ("kubectl scale deployment web --replicas=4", "Ready", None),
        ("kubectl scale deployment web --replicas=4", "Done", None),
    ],
)
def test_a_kubelet_begins_at_the_pods_first_stage_and_leads_back(base, line, label, stages):
    page = step_to(begin(base, line), label)
    headline, length = get_headline(page), len(page.live.view.cluster.trace)
    pods = page.live.view.cluster.moment().list("Pod")
    newest = max(pods, key=lambda pod: pod["metadata"]["creationTimestamp"])
    follow_link(page, f"kubelet/{newest['spec']['nodeName']}", "node")
    labels = list_labels(page)
    assert labels == stages if stages else {"Sandbox", "Start", "Ready"} < set(labels)
    assert labels[page.head["chapters"]["at"]] == labels[0] == "Mount"
    for at in range(len(labels)):
        shown = get_headline(page)
        for _ in range(2):
            assert page.use("calls") == ""
            assert (page.head["chapters"]["at"], get_headline(page)) == (at, shown)
        assert page.head["leads_back"] == (at == len(labels) - 1)
        press(page)
    assert get_headline(page) == headline and len(page.live.view.cluster.trace) == length


@pytest.mark.slow
def test_a_kubelet_leaves_out_the_back_off_of_another_nodes_pod(base):
    press(page := enter(base, "kubectl run bad --image=busybox -- false"), "finish")
    own = page.live.view.cluster.get("Pod", "bad")["spec"]["nodeName"]
    for node in ("node-1", "node-2", "node-3"):
        follow_link(page, f"kubelet/{node}", "node")
        assert list_labels(page)[0] == "Mount"
        assert ("CrashLoopBackOff" in list_labels(page)) == (node == own)
        page.select("tab", "map")


@pytest.mark.sweep
def test_the_controllers_keep_step_with_the_map(base):
    page, plain = begin(base, CREATE), begin(base, CREATE)
    while not plain.head["is_over"]:
        follow_link(page, "controller-manager", "controllers")
        screen = read_screen(page)
        press(page), press(plain)
        assert read_screen(page) != screen
        page.select("tab", "map")
        assert get_headline(page) == get_headline(plain)


@pytest.mark.slow
@pytest.mark.parametrize(
    "message",
    [
        {"command": "control", "name": "add-node"},
        {"command": "type", "kind": "feed", "text": "kubectl get pods"},
        {"command": "type", "kind": "feed", "text": "kubectl delete pod client --wait=false"},
        {"command": "undo"},
    ],
    ids=["control", "look", "change", "undo"],
)
@pytest.mark.parametrize("is_past", [False, True])
def test_a_command_acts_as_on_the_chapter_that_was_left(base, message, is_past):
    page, plain = (step_to(begin(base, CREATE), "Scheduled") for _ in range(2))
    if is_past:
        press(page, "back"), press(plain, "back")
    page.select("Pod", "default/client"), plain.select("Pod", "default/client")
    page.use("admission")
    replies = [one.ask(**message).get("refusal") for one in (page, plain)]
    assert replies[0] == replies[1] and page.head["tab"] == "map"
    assert read_screen(page) == read_screen(plain)


@pytest.mark.slow
def test_an_example_request_leaves_the_map_at_its_chapter(base):
    page = step_to(begin(base, CREATE), "Pods created")
    chapter = get_headline(page)
    follow_link(page, "apiserver-1", "api_server")
    assert page.use("list") == "" and page.live.view.frame["method"] == "GET"
    page.select("tab", "map")
    assert get_headline(page) == chapter


@pytest.mark.slow
@pytest.mark.parametrize(("name", "value"), [("replica", ""), ("cpu", "500")])
def test_a_control_of_the_view_ends_the_detour_and_asks_about_no_fork(base, name, value):
    page = step_to(begin(base, CREATE), "Scheduled")
    page.select("tab", "scheduler")
    assert page.use(name, value) == ""
    assert page.head["tab"] == "scheduler" and page.live.view.player.detour is None


@pytest.mark.sweep
def test_a_detour_works_in_a_fork_and_in_an_earlier_output(base):
    forked = step_to(begin(base, CREATE), "Ready")
    press(forked, "back")
    forked.use("add-node", where="copy")
    forked.ask("type", kind="feed", text="kubectl run solo --image=redis")
    earlier = begin(base, CREATE)
    for page in (step_to(forked, "Scheduled"), step_to(earlier, "Scheduled")):
        if page is earlier:
            page.live.bookmark = bookmark.take_bookmark(page.live)
            page.live.root.cluster.run(30)
            page.live.display(page.live.bookmark.view)
            assert page.head["is_earlier"]
        chapter = get_headline(page)
        assert set(take_detours(page)) >= {*ALWAYS, "scheduler"}
        assert get_headline(page) == chapter
    assert forked.head["mode"] == "fork"


@pytest.mark.slow
def test_python_takes_no_detour_and_ends_one(base):
    page, plain = (step_to(begin(base, CREATE), "Scheduled") for _ in range(2))
    page.select("tab", "scheduler")
    benches = page.live.root, plain.live.root.select("tab", "scheduler")
    assert "from its queue" in benches[0].told and "has bound" in benches[1].told
    for bench in benches:
        bench.cluster.kubectl("run solo --image=redis")
        bench.cluster.settle()
    assert benches[0].told == benches[1].told and benches[0].open_tab.player.detour is None


@pytest.mark.slow
def test_a_link_stores_the_chapter_that_was_left(monkeypatch):
    playground = session.Playground(Cluster(nodes=3))
    monkeypatch.setattr(session.worker, "page", playground)
    widget = playground.widgets[playground.on_open()["id"]]
    playground.command_view(widget, {"command": "control", "name": "deploy-web"})
    while playground.live.view.cursor.chapter.label != "Scheduled":
        playground.command_view(widget, {"command": "step"})
    link = playground.on_state()
    playground.command_view(widget, {"command": "tab", "name": "scheduler"})
    playground.command_view(widget, {"command": "step"})
    assert playground.live.view.player.detour.at == 1 and playground.on_state() == link
