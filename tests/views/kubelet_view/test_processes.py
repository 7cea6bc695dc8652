"""The kubelet view draws the processes and ports that the node really had."""

import pytest

from kubelab import Cluster, views
from kubelab.sim.kernel import World
from kubelab.views.core.drawing.picture import HEIGHT
from tests.stories.realnode import compare
from tests.stories.realnode.player import Player, prepare
from tests.stories.realplane.lab import Lab
from tests.views.browser.cast import pod
from tests.views.truth import find_problems, frames

pytestmark = pytest.mark.slow

STORIES = compare.read_stories()


def read_node(world, key):
    """Read a pod's processes from the runtime's tables, and its ports from the kernel."""
    processes, ports = {}, set()
    for name in list(world.components):
        if not name.startswith("runtime/"):
            continue
        runtime = world.components[name]
        own = {id_: one for id_, one in runtime.containers.items() if one.pod == key}
        for container in (one for one in own.values() if one.running):
            for entry in container.process.table.entries.values():
                if entry.container_id == container.id:
                    words = [runtime.mask(container.id, word) for word in entry.argv]
                    processes[container.config.name, entry.pid] = strip_quotes(" ".join(words))
        for (_, protocol, port), listener in runtime.kernel.listeners.items():
            if listener.owner == name and listener.token[0] in own:
                ports.add(f":{port}" + f"/{protocol.lower()}" * (protocol != "TCP"))
    return processes, ports


def strip_quotes(text):
    return "".join(char for char in "".join(text.split()) if char not in "'\"")


def read_picture(picture):
    processes, ports = {}, set()
    for piece in picture.pieces:
        if piece.key.startswith("process/") and piece.state != "ended":
            processes[piece.name, int(piece.key.rpartition("/")[2])] = strip_quotes(piece.label)
        elif piece.state == "open":
            ports.add(piece.key.removeprefix("port/"))
    return processes, ports


def iter_steps(cluster, key, start):
    """Yield a view at each message about a pod, and at each chapter since an event."""
    view = views.kubelet(cluster, key, by="message")
    for _ in frames(view, start):
        yield view
    view = views.kubelet(cluster, key, by="chapter")
    while view.cursor.event > start:
        yield view
        order = view.cursor.order
        if view.back().cursor.order == order:
            break


@pytest.mark.sweep
@pytest.mark.parametrize("name", list(STORIES))
def test_every_step_of_a_real_nodes_story_draws_what_ran_at_that_moment(name, monkeypatch):
    lab, step, compared = Lab(), World.step, 0
    prepare(lab, name, STORIES[name])
    original = lab.cluster
    for title, case in STORIES[name]["pods"].items():
        cluster = lab.cluster = original.fork()
        lab.sleep, key, start, truth = cluster.run, f"{name}/{title}", len(cluster.trace), {}

        def observe(world, cluster=cluster, key=key, truth=truth):
            if (event := step(world)) and world is cluster.world:
                truth[event.id] = read_node(world, key)
            return event

        monkeypatch.setattr(World, "step", observe)
        Player(lab, name, title, compare.TIMEOUT).play(case)
        cluster.run(3)
        for view in iter_steps(cluster, key, start):
            picture, event = view.picture(), view.cursor.event
            assert not list(find_problems(cluster, picture, event)), (title, event)
            assert picture.height == HEIGHT, (title, event)
            (processes, ports), (real, listening) = read_picture(picture), truth[event]
            assert (processes.keys(), ports) == (real.keys(), listening), (title, event)
            assert all(real[pid][:500] in processes[pid] for pid in real), (title, event)
            compared += any(key.startswith("process/") for key in picture.keys)
    assert compared


@pytest.fixture(scope="module")
def built():
    cluster = Cluster(nodes=1, dns=False)
    cluster.settle()
    return cluster


def show(built, image, seconds=15, **container):
    cluster = built.fork()
    cluster.apply(pod("app", image=image, container=container))
    cluster.run(seconds)
    return views.kubelet(cluster, "app")


@pytest.mark.parametrize(
    ("fields", "replaced"),
    [({}, []), ({"args": ["--port", "7"]}, ["CMD"]), ({"command": ["sh"]}, ["ENTRYPOINT", "CMD"])],
)
def test_what_the_pod_replaces_is_struck_out(built, fields, replaced):
    view = show(built, "redis", **fields)
    assert view.frame["interior"]["containers"][-1]["inside"]["image"]["replaced"] == replaced
    assert view.picture().piece("runtime").body.count("<path") == len(replaced)


def test_a_probe_points_at_the_port_on_which_nothing_listens(built):
    view = show(built, "nginx", readinessProbe={"httpGet": {"port": 8080}})
    picture = view.picture()
    assert (picture.piece("port/:80").state, picture.piece("port/:8080").state) == (
        "open",
        "closed",
    )
    assert view.frame["contact"]["target"] == "port/:8080" and picture.piece("contact")


def test_a_probe_names_the_tool_that_the_image_lacks(built):
    view = show(built, "nginx", readinessProbe={"exec": {"command": ["sh", "-c", "wget x"]}})
    assert view.picture().piece("check/main/readiness").label.endswith("wget: not found")


def test_the_stop_signal_points_at_the_shell_that_has_no_handler(built):
    view = show(built, "busybox", command=["sh", "-c", "httpd -f -p 81; echo end"])
    view.cluster.kubectl("delete pod app --wait=false")
    picture = view.run(5).picture()
    assert picture.piece("process/main/1").label.endswith("no handler for SIGTERM")
    assert view.frame["contact"]["target"] == "process/main/1" and picture.piece("port/:81")


def test_the_processes_outlive_the_kubelet_but_not_the_node(built):
    view = show(built, "nginx")
    cluster, before = view.cluster, read_picture(view.picture())
    assert before[1] == {":80"}
    cluster.faults.stop("kubelet/node-1")
    cluster.run(2)
    cluster.faults.start("kubelet/node-1")
    assert read_picture(view.run(10).picture()) == before
    cluster.faults.stop_node("node-1")
    assert read_picture(view.run(2).picture()) == ({}, set())


@pytest.mark.parametrize("width", [340, 720, 1240])
def test_a_crowd_of_processes_is_folded_but_keeps_its_port(built, width):
    script = "for n in $(seq 30); do sleep 999 & done; httpd -f -p 81; echo " + "x" * 900
    view = show(built, "busybox", command=["sh", "-c", script])
    view.width = width
    processes, ports = read_picture(view.picture())
    assert ports == {":81"} and ("main", 1) in processes
    assert f"{32 - len(processes)} not shown" in view.picture().piece("container/main").body
    assert width < 720 or view.picture().height == HEIGHT
    rows = view.select("container", "main").state()["head"]["selected"]["rows"]
    assert sum(name.startswith("PID") for name, _ in rows) == 32


def test_an_opened_cluster_has_its_processes_without_the_values_of_secrets(built, tmp_path):
    cluster = built.fork()
    cluster.kubectl("create secret generic db --from-literal=PASSWORD=tulip-42")
    command = ["sh", "-c", "httpd -f -p 81; echo $(PASSWORD)"]
    container = {"command": command, "envFrom": [{"secretRef": {"name": "db"}}]}
    cluster.apply(pod("app", image="busybox", container=container))
    cluster.settle()
    before = read_picture(views.kubelet(cluster, "app").picture())
    cluster.save(tmp_path / "app.kubelab")
    opened = Cluster.open(tmp_path / "app.kubelab")
    assert read_picture(views.kubelet(opened, "app").picture()) == before and before[1] == {":81"}
    assert "tulip" not in str([event.detail for event in opened.trace])


def test_a_restarted_container_leaves_room_for_the_others(built):
    cluster, app = built.fork(), pod("app", image="nginx")
    app["spec"]["containers"] = [
        {"name": "typo", "image": "nginx", "command": ["ngnix"]},
        {"name": "web", "image": "nginx"},
        {"name": "cache", "image": "redis"},
    ]
    start = len(cluster.trace)
    cluster.apply(app)
    cluster.run(20)
    keys = views.kubelet(cluster, "app").picture().keys
    assert {"container/typo", "container/web", "container/cache"} <= set(keys)
    for view in iter_steps(cluster, "default/app", start):
        for one in view.frame["interior"]["containers"]:
            if any(not row["pid"] for row in one["inside"]["processes"]):
                assert one["state"] == "failed"
