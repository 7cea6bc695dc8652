"""The load view shows the settings of the moment that it draws, and marks each release."""

from kubelab import views
from tests.addons.load.apps import URL, web


def test_the_rate_is_that_of_the_step():
    c, rates = web(), {}
    for rps in (20, 60, 0, 10):
        c.load.start(URL, rps) if rps else c.load.stop()
        c.run(3)
        rates[len(c.trace)] = rps
    view = views.load(c)
    assert {event: view.jump(event).frame["rps"] for event in rates} == rates


def test_a_rollback_is_marked_but_an_annotation_is_not():
    c = web()
    c.load.start(URL, 2)
    for command in (
        "rollout restart deploy/web",
        "annotate deploy/web a=b",
        "rollout undo deploy/web",
    ):
        c.run(10)
        c.kubectl(command)
    c.run(10)
    labels = [one["label"] for one in views.load(c).frame["markers"]]
    assert [one for one in labels if one.startswith("roll")] == ["rollout", "rollback"]


def test_the_targets_line_and_a_preview_ignore_the_selected_check():
    c = web(cost="20ms", request="500m")
    c.kubectl("autoscale deployment web --cpu=50% --max=2")
    c.load.start(URL, 10)
    c.run(50)
    check = str(views.load(c).frame["autoscaler"]["checks"][-1]["event"])
    preview = views.load(c).select("check", check).use("target", "20").inner.frame["autoscaler"]
    assert preview["metric"]["target"] == "20%" and "of 20%" in preview["focus"]["sentence"]
    target = "/spec/metrics/0/resource/target/averageUtilization"
    c.kubectl(f"""patch hpa web --type=json -p '[{{"op":"add","path":"{target}","value":30}}]'""")
    c.run(20)
    later = views.load(c).select("check", check).frame["autoscaler"]
    assert later["metric"]["target"] == "30%" and "of 50%" in later["focus"]["sentence"]
