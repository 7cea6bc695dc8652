"""What the picture of an app says about ordinary backends, and how two forks are compared."""

import pytest

from kubelab import DEMO_SHOP, views
from kubelab.addons.ingress import nginx
from kubelab.explain.checkup.graph.mentions import parse_address
from kubelab.views.app_view.view import draw_graph
from tests.node.programs.apps import test_backends as backends
from tests.support.boots import fork_settled
from tests.views.app_view import apps
from tests.views.app_view.test_laws import read_texts


def list_calls(c):
    text = c.diagnose().text().partition("Who calls whom")[2]
    return [line.strip() for line in text.splitlines()[1:]]


def read_sentence(view):
    return view.state()["head"]["sentence"]["text"]


@pytest.mark.parametrize(
    ("text", "address"),
    [
        ("postgres://app:p@ss/w#rd@db:5432/shop", ("db", 5432)),
        ("jdbc:postgresql://db/x?user=app&password=p@ssword", ("db", 0)),
        ("jdbc:sqlserver://db:1433;password=p@ssword", ("db", 1433)),
        ("jdbc:mysql://DB.shop:3306/x", ("db.shop", 3306)),
        ("http://api/a?next=http://other", ("api", 80)),
        ("a:9092,b:9092", ("a", 9092)),
        ("8080", ("", 0)),
        ("two words", ("", 0)),
    ],
)
def test_an_address_has_no_credentials(text, address):
    assert parse_address(text) == address


@pytest.mark.slow
def test_a_refused_login_marks_its_arrow_until_it_is_mended():
    c = backends.start(fork_settled(nodes=1), backends.serving(backends.URL))
    c.load.start("http://api/", rps=10)
    backends.rotate(c)
    assert list_calls(c) == [
        "Clients: all fail",
        "--> api: fails",
        "api (Service api): 1 of 1 Ready",
        "--> db: login refused",
        "db (Service db, claim data): 1 of 1 Ready",
    ]
    assert backends.SECOND not in read_texts(c.diagnose()._repr_html_())
    c.kubectl(["exec", "deploy/db", "--", *backends.SERVERS["postgres"][-1]])
    c.run(6)
    assert "--> db" in list_calls(c)


@pytest.mark.slow
def test_an_app_that_exits_at_its_start_shows_what_it_waits_for():
    c = backends.start(fork_settled(nodes=1), {"ports": [80], "calls": [{"url": backends.URL}]})
    c.kubectl("scale deployment db --replicas=0")
    c.run(5)
    c.kubectl("delete pod -l app=api")
    c.run(25)
    assert "--> db: refused" in list_calls(c)
    answer = c.diagnose()
    assert "Deployment db is scaled to 0" in answer.text()
    assert "api" not in [one.title for one in answer.graph.boxes if one.mark]


@pytest.mark.slow
def test_a_migration_is_a_box_with_its_call():
    commands = {"npm run migrate": [{"url": "tcp://db:5432"}]}
    image = backends.serving("http://ledger/") | {"commands": commands}
    c = backends.start(fork_settled(nodes=1), image)
    c.kubectl("create job migrate --image=api:1 -- npm run migrate")
    c.run(15)
    calls = list_calls(c)
    assert calls[calls.index("Job migrate: Complete") + 1] == "--> db"
    assert calls.count("..> ledger: lookup fails") == 1


def test_a_dotted_arrow_fails_only_if_its_own_workload_is_cut_off():
    c = fork_settled(nodes=1)
    c.kubectl("create deployment cache --image=redis")
    c.kubectl("expose deployment cache --port=6379")
    for name in ("api", "worker"):
        apps.add_workload(c, name, "redis", {"REDIS_HOST": "cache", "REDIS_USER": "cache"})
    rule = {"from": [{"podSelector": {"matchLabels": {"app": "api"}}}]}
    spec = {"podSelector": {"matchLabels": {"app": "cache"}}, "ingress": [rule]}
    head = {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy"}
    c.apply({**head, "metadata": {"name": "lock"}, "spec": spec})
    c.run(10)
    events = len(c.trace)
    assert [one for one in list_calls(c) if ">" in one] == [
        "..> cache (REDIS_HOST)",
        "..> cache (REDIS_HOST): blocked",
    ]
    assert "worker cannot connect to cache, which its REDIS_HOST names" in c.diagnose().text()
    assert len(c.trace) == events
    assert c.diagnose().state == "Healthy"
    call = {"url": "redis://cache", "every": "2s", "required": False}
    c.add_image("poller", {"calls": [call]})
    c.kubectl("create deployment poller --image=poller:1")
    c.run(10)
    assert c.diagnose().state == "Degraded"


@pytest.mark.slow
def test_needs_attention_opens_the_picture_and_lists_what_has_no_box():
    c = fork_settled(nodes=1)
    c.apply(DEMO_SHOP)
    c.run(20)
    c.kubectl("set selector service db app=bd")
    c.faults.stop("scheduler")
    c.run(15)
    view = views.dashboard(c).use("problems")
    svg, sentence = view.picture().svg(), read_sentence(view.innermost)
    assert sentence.startswith("The scheduler is stopped") and "Also, Service db" in svg
    states = {one.name: one.state for one in view.picture().pieces if one.kind == "Service"}
    assert states == {"default/db": "no endpoints"}


@pytest.mark.slow
def test_an_outage_that_is_over_still_counts():
    c = apps.start_app(5)[0].fork()

    def interrupt(fork):
        fork.kubectl("scale deployment api --replicas=0")
        fork.run(5)
        fork.kubectl("scale deployment api --replicas=1")

    fork = c.fork()
    interrupt(fork)
    fork.run(25)
    assert "have failed, instead of none" in read_sentence(views.side_by_side(c, fork))
    assert "have failed, instead of none" in c.what_if(interrupt, 30).text()


@pytest.mark.slow
def test_a_deleted_database_is_a_difference():
    c = backends.start(fork_settled(nodes=1), backends.serving(backends.URL))

    def recreate(fork):
        claim = fork.get("pvc/data")
        fork.kubectl("scale deployment db --replicas=0")
        fork.kubectl("delete pvc data")
        spec = {key: claim["spec"][key] for key in ("accessModes", "resources")}
        fork.apply({**claim, "metadata": {"name": "data"}, "spec": spec, "status": {}})
        fork.kubectl("scale deployment db --replicas=1")

    fork = c.fork()
    recreate(fork)
    fork.run(30)
    assert "db no longer has its data" in read_sentence(views.side_by_side(c, fork))
    assert "db no longer has its data" in c.what_if(recreate, 40).text()


@pytest.mark.sweep
@pytest.mark.slow
def test_a_large_app_shows_the_part_around_its_finding():
    calls = apps.choose_calls(4, 16)
    c = apps.build_app(calls)
    apps.plant(c, "scale", "users", calls)
    c.run(10)
    answer = c.diagnose()
    assert answer.graph.omitted == 5 and "users (Service users): scaled to 0" in answer.text()
    assert draw_graph(answer.graph, answer.tones, 800, 400).height <= 400


def test_names_stay_text():
    c = fork_settled(nodes=1)
    apps.add_workload(c, "web", "<script>alert(1)</script>")
    c.run(15)
    html = c.diagnose()._repr_html_()
    assert "InvalidImageName" in read_texts(html) and "<script>" not in html


@pytest.mark.slow
def test_an_unanswered_question_marks_no_cause():
    bench = views.dashboard(fork_settled(nodes=2)).select("question", "kubelet/crash")
    question = bench.innermost.cluster
    question.kubectl("run typo --image=ngnix")
    question.run(30)
    graph = bench.select("tab", "app").innermost.frame["graph"]
    assert graph.findings and not any(one.mark for one in graph.boxes)


def test_a_server_keeps_its_arrows_if_an_option_resembles_another_command():
    c = fork_settled(nodes=1)
    c.add_image("api", backends.serving("http://ledger/") | {"commands": {"worker": []}})
    c.kubectl("create deployment api --image=api:1 -- gunicorn --workers=4")
    c.run(10)
    assert "..> ledger: lookup fails" in list_calls(c)


def add_worker(c, url, name="worker"):
    c.add_image(name, {"calls": [{"url": url, "every": "2s"}]})
    backends.deploy(c, name, f"{name}:1", 80, "PASSWORD")


def list_marks(answer):
    return [one.title for one in answer.graph.boxes if one.mark]


@pytest.mark.slow
@pytest.mark.parametrize("has_load", [False, True])
def test_a_worker_that_exits_over_a_call_shares_its_cause(has_load):
    c = backends.start(fork_settled(nodes=1), backends.serving(backends.URL))
    add_worker(c, "tcp://db:5432")
    if has_load:
        c.load.start("http://api/", rps=5)
    c.kubectl("scale deployment db --replicas=0")
    c.run(40)
    answer = c.diagnose()
    (reason,) = answer.reasons
    assert "Deployment db is scaled to 0" in reason
    assert has_load or "exiting with code 1 when a call to db fails: Service db" in reason
    assert list_marks(answer) == ["db"]


@pytest.mark.sweep
def test_each_app_that_is_locked_out_is_told_why():
    c = backends.start(fork_settled(nodes=1), backends.serving(backends.URL))
    c.load.start("http://api/", rps=5)
    backends.rotate(c)
    add_worker(c, backends.URL)
    c.run(30)
    assert "worker cannot log in: Deployment db ignores the new" in c.diagnose().text()


@pytest.mark.slow
def test_a_value_from_a_secret_is_not_shown_as_a_host():
    c = fork_settled(nodes=1)
    backends.set_password(c, "Hunter2")
    c.add_image("api", backends.serving("{{ env.PASSWORD }}"))
    backends.deploy(c, "api", "api:1", 80, "PASSWORD")
    add_worker(c, "{{ env.PASSWORD }}")
    c.run(20)
    c.load.start("http://api/", rps=5)
    c.run(6)
    answer = c.diagnose()
    assert list_calls(c).count("--> $PASSWORD: lookup fails") == 2
    assert "the host in PASSWORD, which comes from a Secret" in answer.reasons[0]
    assert "hunter2" not in (answer.text() + read_texts(answer._repr_html_())).lower()


@pytest.mark.slow
def test_a_finished_pod_keeps_its_reason_without_the_host_from_a_secret():
    c = fork_settled(nodes=1)
    backends.set_password(c, "hunter2")
    source = {"secretKeyRef": {"name": "db", "key": "password"}}
    container = {"name": "once", "image": "busybox", "env": [{"name": "HOST", "valueFrom": source}]}
    container["command"] = ["sh", "-c", "wget -q $HOST 2>/dev/null"]
    spec = {"restartPolicy": "Never", "containers": [container]}
    c.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "once"}, "spec": spec})
    c.run(20)
    text = c.diagnose("pod/once").text()
    assert "when it ran: a call to the host in HOST, which comes from a Secret, fails" in text
    assert "hunter2" not in text


def start_site(options):
    c = fork_settled(nodes=1)
    c.apply(nginx.MANIFEST)
    c.settle()
    c.kubectl("create deployment web --image=nginx --port=80")
    c.kubectl("expose deployment web")
    c.kubectl(f"create ingress site --rule=shop.example.com/*=web:80 {options}")
    c.run(70)
    c.load.start("http://shop.example.com/a", rps=5)
    c.run(3)
    return c


@pytest.mark.slow
@pytest.mark.parametrize("command", ["scale deployment web --replicas=0", "delete service web"])
def test_the_cross_for_a_proxys_503_is_behind_its_route(command):
    c = start_site("--class=nginx")
    c.kubectl(command)
    c.run(15)
    red = {one.source.kind: one for one in c.diagnose().graph.arrows if one.failure}
    assert not red["load"].is_origin
    assert red["Ingress"].is_origin and not red["Ingress"].was_sent


@pytest.mark.slow
@pytest.mark.parametrize(
    ("options", "has"), [("", "no ingressClassName"), ("--class=traefik", "the class traefik")]
)
def test_a_load_names_the_class_for_which_its_ingress_is_ignored(options, has):
    answer = start_site(options).diagnose()
    assert f"no controller serves Ingress site: it has {has}, and" in answer.reasons[0]
    assert list_marks(answer) == ["Ingress site"]


@pytest.mark.slow
def test_a_workers_missing_service_is_told_once():
    c = fork_settled(nodes=1)
    backends.set_password(c, backends.FIRST)
    add_worker(c, "tcp://queue:5672")
    c.run(30)
    answer = c.diagnose()
    assert answer.reasons[0].endswith("a call to queue fails: Service queue does not exist")
    assert not answer.graph.doubts
