"""Previews and forks say what they are, and nothing that is done in them gets lost."""

import pytest

from kubelab import views
from tests.support.boots import fork_settled
from tests.support.page import Page
from tests.support.tiers import mark_others
from tests.views.dns_view.scenes import get_corefile

CREATE = "kubectl create configmap {}"


@pytest.fixture(scope="module")
def built():
    c = fork_settled(nodes=2)
    c.terminal("kubectl run client --image=busybox -- sleep infinity; settle")
    c.terminal("kubectl create deployment web --image=nginx; kubectl expose deploy web --port=80")
    c.settle()
    return c


@pytest.fixture
def c(built):
    return built.fork()


@pytest.fixture
def page(c):
    return Page(c.show())


def enter(page, line, **content):
    return page.ask("type", kind="feed", text=line, **content)


def list_made(cluster):
    names = {one["metadata"]["name"] for one in cluster.moment().list("ConfigMap", "default")}
    return names - {"kube-root-ca.crt"}


def get_selector(cluster):
    return cluster.fork().get("service/web")["spec"]["selector"]["app"]


def preview_remedy(page):
    enter(page, "kubectl set selector service web app=wbe")
    page.finish()
    assert page.use("mend") == ""


def test_a_remedy_is_previewed_applied_and_undone(c, page):
    preview_remedy(page)
    # This is the second click of a double click.
    assert page.use("mend") == ""
    promised = page.head["sentence"]["text"]
    assert page.head["preview"] and not page.head["copy"] and get_selector(c) == "wbe"
    assert [one["label"] for one in page.head["controls"]["status"]] == ["Apply"]
    assert page.use("apply") == ""
    assert page.live.view.cluster is c and get_selector(c) == "web"
    assert f"Preview: {page.finish()['sentence']['text']}" == promised
    page.ask("undo")
    assert get_selector(c) == "wbe" and page.use("mend") == ""


@pytest.mark.slow
@pytest.mark.parametrize("host", mark_others(["show", "by message", "plain"], "sweep", keep=1))
def test_python_applies_a_remedy(c, host):
    c.kubectl("set selector service web app=wbe")
    by = "message" if host == "by message" else None
    view = (views.architecture(c) if host == "plain" else c.show(by=by)).end()
    view.use("mend").use("apply")
    assert get_selector(c) == "web" and not view.innermost.is_preview


@pytest.mark.slow
def test_a_change_in_another_tab_ends_the_preview_of_a_remedy(c, page):
    preview_remedy(page)
    page.select("tab", "etcd")
    enter(page, "kubectl delete service web")
    page.select("tab", "map")
    assert not page.head["preview"] and "no longer applies" in page.use("apply")


@pytest.mark.slow
@pytest.mark.native
def test_apply_asks_first_where_there_is_no_undo(c, page):
    with c.serve():
        preview_remedy(page)
        assert "cannot be undone" in page.use("apply") and page.head["preview"]
        assert get_selector(c) == "wbe"
        assert page.use("apply", where="now") == "" and get_selector(c) == "web"


@pytest.mark.slow
def test_the_schedulers_remedy_is_previewed_from_an_earlier_step(c, page):
    enter(page, "kubectl set resources deployment web --requests=cpu=40; settle")
    page.select("tab", "scheduler")
    page.finish()
    ending = page.head["sentence"]["what"]
    enter(page, "kubectl scale deployment web --replicas=0")
    page.finish()
    assert any(page.ask("back") and page.head["sentence"]["what"] == ending for _ in range(10))
    assert page.head["mode"] == "past" and page.use("fix") == ""
    assert page.head["sentence"]["text"].startswith("Preview: The scheduler has bound web-")
    assert "the past" in page.use("apply") and page.use("apply", where="copy") == ""
    specs = [one.fork().get("deployment/web")["spec"] for one in (page.live.view.cluster, c)]
    assert [one["replicas"] for one in specs] == [1, 0]


def test_forks_do_not_nest_and_those_with_work_can_be_reopened(c, page):
    page.ask("fork")
    page.ask("leave")
    assert page.head["forks"] == []
    for name in "ab":
        page.ask("fork")
        enter(page, CREATE.format(name))
        assert page.head["copy"] == "fork"
    for _ in range(2):
        page.ask("leave")
        assert (page.live.view.cluster, page.head["copy"], page.head["tab"]) == (c, "", "map")
    enter(page, CREATE.format("own"))
    assert "refusal" not in page.ask("undo")
    page = Page(c.show())
    for fork, names in zip(page.head["forks"], ({"a", "b"}, {"a"}), strict=True):
        page.ask("return", index=fork["index"])
        assert list_made(page.live.view.cluster) == names and page.head["mode"] == "fork"
        assert page.head["console"]["undo"] == fork["last"] == CREATE.format(max(names))


@pytest.mark.sweep
@pytest.mark.slow
def test_a_question_is_kept_only_if_it_has_the_users_own_change(page):
    for lines in ([], [CREATE.format("mine")]):
        page.select("question", "scheduler/affinity")
        page.finish()
        for line in lines:
            enter(page, line, where="now")
        assert page.head["copy"] == "question"
        page.ask("leave")
        assert [one["kind"] for one in page.head["forks"]] == ["question"] * len(lines)
    page.ask("return", index=0)
    assert page.head["copy"] == "question" and "mine" in list_made(page.live.view.cluster)


@pytest.mark.slow
@pytest.mark.parametrize("where", ["now", "copy"])
def test_a_change_that_is_typed_in_the_past_gets_the_choice(c, page, where):
    enter(page, "kubectl scale deployment web --replicas=2")
    page.finish()
    page.ask("back")
    for look in ("kubectl get pods", "echo a >> note", "kubectl delete pod none"):
        assert "refusal" not in enter(page, look)
    assert page.live.view.cluster.fork().terminal("cat note") == "a\n"
    page.ask("replay")
    size = len(c.trace)
    for line in ("kubectl edit deployment web", CREATE.format("late")):
        refusal = enter(page, line)["refusal"]
        assert [name for _, name in refusal["offers"]] == ["now", "copy"]
        assert (len(c.trace), page.head["mode"]) == (size, "past")
    page.ask(**refusal["request"], where=where)
    assert list_made(page.live.view.cluster) == {"late"}
    assert list_made(c) == ({"late"} if where == "now" else set())


def describe_work(cluster):
    twin = cluster.fork()
    return twin.terminal("kubectl get deploy,hpa,pod -o yaml") + get_corefile(twin)


PREVIEWS = {
    "ndots": ("dns", "3", 'name: ndots\n        value: "3"'),
    "edit-corefile": ("dns", {"text": ".:53 {\n    whoami\n}\n"}, "whoami"),
    "command": ("node", "sleep 3600", '"3600"'),
    "target": ("traffic", "20", "averageUtilization: 20"),
}
CASES = [(name, where) for name in PREVIEWS for where in ("copy", "now")]


@pytest.mark.slow
@pytest.mark.parametrize(("name", "where"), mark_others(CASES, "sweep", keep=CASES[::5]))
def test_apply_works_from_an_earlier_step(c, page, name, where):
    tab, value, result = PREVIEWS[name]
    if tab == "traffic":
        enter(page, "kubectl set resources deployment web --requests=cpu=100m; settle")
        enter(page, "kubectl autoscale deployment web --cpu=50% --max=3; skip 40s")
        page.select("HorizontalPodAutoscaler", "default/web")
    elif tab == "node":
        enter(page, "kubectl scale deployment web --replicas=2")
    page.select("tab", tab)
    if tab == "dns":
        assert page.use("look-up") == ""
    page.finish()
    page.ask("back")
    assert page.use(name, value) == ""
    assert "the past" in page.use("apply") and page.head["preview"]
    assert page.use("apply", where=where) == "" and not page.head["preview"]
    assert result in describe_work(page.live.view.cluster)
    assert (result in describe_work(c)) == (where == "now")


def open_editor(page, name):
    return page.ask("control", name=name, phase="open")


@pytest.mark.slow
def test_undo_gives_an_objects_text_back_to_its_editor(page):
    page.select("Deployment", "default/web")
    text = open_editor(page, "selected-yaml")["form"]["fields"][0]["value"]
    text = text.replace("nginx", "httpd")
    assert page.use("selected-yaml", {"text": text}) == ""
    for command in ("undo", "redo"):
        page.ask(command)
    assert "undone" not in open_editor(page, "selected-yaml")
    page.ask("undo")
    page.select("Service", "default/web")
    assert "undone" not in open_editor(page, "selected-yaml")
    page.select("Deployment", "default/web")
    assert open_editor(page, "selected-yaml")["undone"] == {"text": text, "is_current": True}
    assert "undone" not in open_editor(page, "selected-yaml")


@pytest.mark.slow
def test_an_undone_text_is_only_offered_after_another_change(page):
    enter(page, "kubectl edit deployment web")
    text = page.head["console"]["editor"][1].replace("image: nginx", "image: httpd")
    page.ask("type", kind="close_editor", text=text)
    page.ask("undo")
    enter(page, "kubectl scale deployment web --replicas=2")
    undone = enter(page, "kubectl edit deployment web")["undone"]
    assert undone == {"text": text, "is_current": False}


@pytest.mark.slow
def test_leave_names_the_fork_under_a_preview_that_is_part_of_its_tab(page):
    page.ask("fork")
    enter(page, "kubectl scale deployment web --replicas=2")
    page.select("tab", "scheduler")
    page.finish()
    assert page.use("cpu", "500") == ""
    assert (page.head["preview"], page.head["leaves"]) == (True, "fork")


@pytest.mark.slow
def test_a_preview_leads_with_a_failure_although_its_lookup_succeeds(c, page):
    page.select("tab", "dns")
    page.use("name", "web")
    stock = get_corefile(c)
    text = stock[: stock.index("    health")] + stock[stock.index("    ready") :]
    assert page.use("edit-corefile", {"text": text}) == ""
    promised = page.head["sentence"]
    assert page.live.view.frame["answers"] and promised["tone"] == "alarm"
    page.use("apply")
    page.finish()
    page.select("tab", "map")
    assert promised["what"] == f"Preview: {page.head['sentence']['what']}"
    page.ask("undo")
    page.select("tab", "dns")
    assert open_editor(page, "edit-corefile")["undone"]["text"] == text
