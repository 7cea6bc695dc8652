"""A story's waits, repeats and endings give the reason that applies, and agree with the map."""

import re

import pytest

from kubelab import Cluster, views
from kubelab.addons.ingress.nginx import MANIFEST
from kubelab.explain.wording.titles import list_consequences
from tests.views.architecture_view.deciders import SCRATCH, Page, app, apply, play, prepare, press


def tell(scene, command):
    return "\n".join(told for told, _, _ in play(scene, command)[1])


def test_a_read_from_python_does_not_use_up_a_step():
    c = prepare(app("web", cpu="90m")).fork()
    page = Page(c.show())
    command = "kubectl create cronjob tick --image=busybox --schedule='* * * * *' -- true"
    page.ask("type", kind="feed", text=command)
    press(page, "step")
    view = page.live.view.owner
    assert "for the next scheduled time" in view.told
    c.list("Pod")
    press(page, "step")
    assert "for the next scheduled time" not in view.told


def test_a_command_keeps_its_quotes_and_each_disk_its_files():
    scene = prepare(app("wiki", a=SCRATCH, b=SCRATCH) + "skip 5s")
    told = tell(scene, "kubectl exec deploy/wiki -- sh -c 'touch /a/one /b/two'")
    assert "sh -c 'touch /a/one /b/two'" in told
    assert "a now holds the file one" in told
    assert "b now holds the file two" in told


def test_disks_keep_their_place_and_name_while_a_claim_is_deleted():
    scene = prepare(app("db", 2, claims=["data"]) + "skip 15s\nkubectl scale sts db --replicas=1")
    for _, picture, _ in play(scene, "kubectl delete pvc data-db-1")[1]:
        disks = {one.label.split(",")[0] for one in picture.pieces if one.key.startswith("disk/")}
        assert disks == {"claim data-db-0", "claim data-db-1"}


def test_the_wait_for_mounted_files_has_a_reason():
    setup = "kubectl create configmap page --from-literal=a=1\n"
    scene = prepare(setup + app("web", page={"configMap": {"name": "page"}}))
    told = tell(scene, """kubectl patch configmap page -p '{"data": {"a": "2"}}'""")
    assert "until the kubelet next syncs the pod" in told


def test_an_ingress_explains_its_late_address_and_its_exact_path():
    c = Cluster(1)
    c.apply(MANIFEST)
    c.settle()
    view, chapters = play(c, "kubectl create ingress web --class=nginx --rule=/a=web:80")
    assert "status of Ingresses every 60 s" in chapters[1][0]
    address = view.cluster.get("Ingress", "web")["status"]["loadBalancer"]["ingress"][0]["ip"]
    assert "/a is Exact" in tell(view.cluster, f"curl {address}/a/b")
    assert "Exact" not in tell(view.cluster, f"curl {address}/ab")


def test_a_failed_job_shows_its_indexes_and_counts_failures_since_a_success():
    script = "test $JOB_COMPLETION_INDEX = 0 && sleep 4"
    container = {"name": "main", "image": "busybox", "command": ["sh", "-c", script]}
    spec = {"completions": 2, "parallelism": 2, "completionMode": "Indexed", "backoffLimit": 2}
    spec["template"] = {"spec": {"restartPolicy": "Never", "containers": [container]}}
    view, chapters = play(prepare(""), apply("batch/v1", "Job", "work", spec))
    told, picture, _ = chapters[-1]
    holds = [one.after for one in view.cluster.world.holds.changes if one.after]
    assert {one.values["failed"] for one in holds if one.reason == "job back-off"} == {1}
    assert sum("index 1" in one.label for one in picture.pieces if one.kind == "Pod") == 3
    assert "1 of its 2 completions" in told
    assert view.chapters[-1].label == "Failed"


@pytest.mark.slow
def test_a_repeat_creates_a_pod_before_it_is_ready():
    line = "kubectl autoscale deploy web --cpu=60% --max=4"
    view, _ = play(prepare(app("web", cpu="150m")), line)
    repeat = next(one for one in view.chapters if one.kind == "repeat")
    assert re.search("web up to 4.*creates 1 more pod", f"{repeat.title} {repeat.why}")
    # The chapter has room for only the first of these clauses.
    clauses = " ".join(list_consequences(repeat.milestones, ()))
    assert re.search("creates 1 more pod.*2 more pods of web Ready", clauses)


@pytest.mark.slow
def test_a_late_scale_down_names_the_stabilization_window():
    _, chapters = play(prepare(app("web", 3, cpu="5m")), "kubectl autoscale deploy web --max=4")
    assert "stabilization window of 300 s" in chapters[-1][0]


@pytest.mark.slow
def test_a_stabilization_window_is_drawn_with_the_usage_that_it_overrules():
    c = prepare(app("web", cpu="150m"))
    c.kubectl("autoscale deploy web --cpu=60% --max=3")
    c.run(92)
    c.kubectl("annotate pod -l app=web kubelab.io/usage-cpu=10m --overwrite")
    c.run(400)
    view = views.architecture(c, by="chapter").replay()
    for _ in view.chapters:
        if "stabilization window" in view.step().state()["head"]["sentence"]["text"]:
            break
    assert re.search(r"→ 1, now 3", " ".join(piece.body for piece in view.picture().pieces))
