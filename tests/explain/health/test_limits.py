"""kubelab blames a manifest only for a fact that it knows, and every reader names one cause."""

from functools import cache

import pytest

from kubelab import Cluster, views
from kubelab.explain.health import clues
from kubelab.explain.health.problems import Problems
from kubelab.explain.health.refusals import describe_refusal
from kubelab.explain.story import get_story
from kubelab.learn.packs.playing.observations import _reveal_clue
from kubelab.node.runtime.filesystem.refusals import is_limit
from kubelab.node.runtime.process import Process
from kubelab.sim.records.reasons import Subject
from kubelab.views.kubelet_view import wording
from tests.explain.health.failing_pods import image, mount, pod, shell, with_files
from tests.explain.health.test_container_causes import CASES
from tests.explain.laws.attempts import read_ending
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

APP = Subject("Pod", "default/app")
EMPTY, SITE = {"emptyDir": {}}, "/usr/share/nginx/html"
SHARED = [{"name": "v", "mountPath": "/shared"}]


def get(path="/", port=80, **more):
    return {"httpGet": {"path": path, "port": port, **more}}


def script(text):
    return {"exec": {"command": ["sh", "-c", text]}}


def after(name, *command):
    """Return the part of a spec with an init container that mounts the volume `v`."""
    first = {"name": "first", "image": name, "volumeMounts": SHARED}
    return {"initContainers": [first | ({"command": list(command)} if command else {})]}


def copy_from_image(source):
    return after("acme/assets:1", "sh", "-c", f"cp -r {source} /shared/")


def site(**fields):
    return mount(pod("nginx:1.27", readinessProbe=get(), **fields), SITE, EMPTY)


def configured(text, **fields):
    return with_files(pod("nginx:1.27", **fields), "/etc/nginx/conf.d", {"a.conf": text})


def probed(text, **probe):
    return configured(f"server {{ {text} }}", readinessProbe=get(**probe))


def fall_back(last, **fields):
    """Return a pod whose nginx looks for a page on the volume `v`, and then tries `last`."""
    site = f"server {{ root {SITE}; location / {{ try_files $uri {last}; }} }}"
    config, app = configured(site, readinessProbe=get("/page"))
    spec = app["spec"]
    spec["volumes"] = [spec["volumes"][0] | {"name": "conf"}, {"name": "v", **EMPTY}]
    mounts = spec["containers"][0]["volumeMounts"]
    mounts[:] = [mounts[0] | {"name": "conf"}, {"name": "v", "mountPath": SITE}]
    return [config, app | {"spec": spec | fields}]


MARKER = {"exec": {"command": ["sh", "-c", "pg_isready && [ -f /opt/vendor/.initialized ]"]}}
OTHER_REDIS = {"name": "other", "image": "acme/redis:7", "command": ["/start-sentinel.sh"]}
# Pods that may work on a real cluster, with the words for what kubelab lacks.
DOUBTFUL = {
    "clone": ("all of container first", site(spec=after("alpine/git"))),
    "skipped tool": (
        "all of container first",
        mount(shell("cat /d/a", spec=after("debian:12", "sh", "-c", "gzip x; :")), "/d", EMPTY),
    ),
    "owner": (
        "what user 100 may write",
        shell("mkdir /till", "acme/till:1", securityContext={"runAsUser": 100}),
    ),
    "official file": ("conf/httpd.conf", shell("sed -i s/a/b/ conf/httpd.conf", "httpd:2.4")),
    "account": ("the account till", shell("chown till /tmp && sleep 99", "acme/till:1")),
    "marker": ("/opt/vendor/.initialized", pod("bitnami/postgresql:16", readinessProbe=MARKER)),
    "much later": (
        "/proc/sys/kernel/hostname",
        shell('h=$(cat /proc/sys/kernel/hostname); sleep 1; date; [ -n "$h" ]'),
    ),
    "copied contents": (
        "all of container first",
        mount(shell("cat /d/a", spec=copy_from_image("/dist/.")), "/d", EMPTY),
    ),
    "copied directory": (
        "all of container first",
        mount(shell("cat /d/dist/a", spec=copy_from_image("/dist")), "/d", EMPTY),
    ),
    "rendered file": (
        "all of container first",
        mount(
            pod(
                "redis:7",
                "redis-server",
                "/c/a.conf",
                spec=after("acme/render:1", "sh", "-c", "render"),
            ),
            "/c",
            EMPTY,
        ),
    ),
    "snippet": ("some Python code", pod("python:3.12", "python", "-c", "open('/tmp/a')")),
    "snippet in a script": (
        "some Python code",
        shell("python -c 'open(1)' && sleep 99", "python:3.12"),
    ),
    "module of an app": (
        "some Python code",
        image({"Dockerfile": "FROM python:3.12\nCOPY a.py /\n", "a.py": "import pandas\n"}),
        pod("mine:1", "python", "/a.py"),
    ),
    "syntax": ("the script", pod("debian:12", "bash", "-c", "exec > >(tee /tmp/log); sleep 99")),
    "site": ("not info.cern.ch", shell("wget http://info.cern.ch")),
    "guessed port": ("from its name", pod("acme/redis:7", spec={"containers": [OTHER_REDIS]})),
    "guessed page": ("from its name", pod("acme/nginx:1", readinessProbe=get("/healthz"))),
    "guessed tool": ("from its name", pod("acme/hey:1", args=["--port", "80"])),
    "rewrite": ("`rewrite`", probed("rewrite ^/ok$ /index.html last;", path="/ok")),
    "status page": ("`stub_status`", probed("location /s { stub_status; }", path="/s")),
    "status page for curl": (
        "`stub_status`",
        configured(
            "server { location /s { stub_status; } }", readinessProbe=script("curl -f localhost/s")
        ),
    ),
    "page for curl": (
        "all of container first",
        mount(
            pod("nginx:1.27", readinessProbe=script("curl -f 127.0.0.1"), spec=after("alpine/git")),
            SITE,
            EMPTY,
        ),
    ),
    "later in a probe": (
        "/proc/sys/kernel/hostname",
        pod("nginx:1.27", readinessProbe=script('h=$(cat /proc/sys/kernel/hostname); [ -n "$h" ]')),
    ),
    "rewrite before a proxy": (
        "`rewrite`",
        probed(
            "location /a { rewrite ^ / break; proxy_pass http://127.0.0.1:81; } } "
            "server { listen 81;",
            path="/a",
        ),
    ),
    "fallback page": ("all of container first", fall_back("/index.html", **after("alpine/git"))),
    "fallback status": ("all of container first", fall_back("=404", **after("alpine/git"))),
    "code name": ("ubuntu:lunar is missing", pod("ubuntu:lunar")),
    "snapshot": ("alpine:20240807 is missing", pod("alpine:20240807")),
    "another registry": ("registry.k8s.io/spark is missing", pod("registry.k8s.io/spark")),
    "similar publisher": ("grafanna/loki is missing", pod("grafanna/loki")),
    "templates": (
        "does not read /etc/nginx/templates",
        with_files(
            pod("nginx:1.27", readinessProbe=get(port=81)), "/etc/nginx/templates", {"a": "b"}
        ),
    ),
}
# Their nearest neighbors, in which the manifest is at fault.
CERTAIN = {
    "empty site": ("hides the image's", site()),
    "empty hostPath": (
        "node-1 has no /mnt/site/index.html, and a hostPath folder starts empty",
        mount(pod("nginx:1.27", readinessProbe=get()), SITE, {"hostPath": {"path": "/mnt/site"}}),
    ),
    "wrong page for curl": (
        "",
        configured(
            "server { location /s { stub_status; } }", readinessProbe=script("curl -f localhost/x")
        ),
    ),
    "directive": ("a.conf, which comes from ConfigMap files", probed("lisen 80;")),
    "semicolon": ("a.conf, which comes from ConfigMap files", probed("listen 80")),
    "honest init container": ("hides the image's", site(spec=after("busybox", "true"))),
    "deny": ("`deny all`", configured("server { deny all; }", readinessProbe=get())),
    "denied status page": ("`deny all`", probed("location / { stub_status; deny all; }")),
    "directive elsewhere": (
        '"/srv/www/index.html" is not found',
        probed("root /srv/www; access_log off; location /s { stub_status; }"),
    ),
    "redirect to a rule": (
        "`deny all`",
        probed("location = / { return 302 /a; } location /a { deny all; }"),
    ),
    "hidden fallback": ("hides the image's", fall_back("/index.html")),
    "no certificate": ('no "ssl_certificate"', probed("listen 443 ssl;")),
    "misspelled name": ("cannot be pulled", pod("ngnix")),
    "misspelled code name": ("cannot be pulled", pod("ubuntu:jamy")),
    "misspelled version": ("cannot be pulled", pod("nginx:1.161")),
    "scheme": ("scheme: HTTPS", pod("nginx:1.27", readinessProbe=get(scheme="HTTPS"))),
    "key": (
        "ConfigMap files is mounted on /conf, and has no file",
        with_files(shell("cat /conf/app.cfg", "acme/till:1"), "/conf", {"app.conf": "a"}),
    ),
    "known refusal after a gap": (
        "readOnlyRootFilesystem",
        shell("gzip x; touch /x", "debian:12", securityContext={"readOnlyRootFilesystem": True}),
    ),
    "postgres 18": (
        "PostgreSQL 18",
        mount(
            pod("postgres", env=[{"name": "POSTGRES_PASSWORD", "value": "x"}]),
            "/var/lib/postgresql/data",
            EMPTY,
        ),
    ),
    "default mode": (
        "without defaultMode",
        with_files(
            shell("/s/run.sh", securityContext={"runAsUser": 1000}), "/s", {"run.sh": "#!/bin/sh"}
        ),
    ),
    "misleading log": (
        "",
        shell("echo error: database is in use; exit 1", spec={"hostNetwork": True}),
    ),
    "no such file": ("", shell("cat /data/x", "alpine")),
    "wrong page": ("", pod("nginx:1.27", readinessProbe=get("/healthz"))),
}
BROKEN = {name: steps for name, (_, *steps) in (DOUBTFUL | CERTAIN).items()}
BROKEN |= {f"known: {name}": steps for name, (_, _, *steps) in CASES.items()}
HEALTHY = {
    "error page": pod("nginx:1.27", readinessProbe=get("/50x.html")),
    "home": shell(
        "touch /home/node/a ~/b && sleep 99", "node:22", securityContext={"runAsUser": 1000}
    ),
    "vendor's script": pod("bitnami/etcd:3.6", readinessProbe={"exec": {"command": ["/o/ok.sh"]}}),
    "vendor's system": pod("acme/ubuntu:22.04", "/usr/sbin/sshd", "-D"),
    "namesake without a shell": shell("sleep 999", "acme/http-echo:1"),
    "link": shell("ln -s /bin/date /tmp/now && /tmp/now && sleep 999"),
    "seed": shell(
        "RANDOM=7; a=$RANDOM; b=$RANDOM; RANDOM=7; [ $a != $b -a $a = $RANDOM ] && sleep 99"
    ),
    "kubelet's directory": mount(
        shell("sleep 999"),
        "/r",
        {"hostPath": {"path": "/var/lib/kubelet/plugins_registry", "type": "Directory"}},
    ),
}


@cache
def boot():
    c = Cluster(nodes=1)
    c.settle()
    return c


def run(*steps, seconds=25):
    c = boot().fork()
    for step in steps:
        c.settle()
        step(c) if callable(step) else c.kubectl(step) if isinstance(step, str) else c.apply(step)
    c.run(seconds)
    return c


@cache
def run_broken(name):
    return run(*BROKEN[name])


def find_cause(c):
    """Return the root cause of the pod's problem, the refusal behind it, and its clues."""
    problems = Problems(c)
    root = problems.find(APP).root
    refusal = clues.find_container_refusal(c, root, c.get("Pod", "app"))
    return root, refusal, clues.list_clues(problems, root)


@pytest.mark.parametrize("name", mark_others(DOUBTFUL, "sweep", keep=4))
def test_what_kubelab_does_not_know_is_told_first(name):
    c = run_broken(name).fork()
    answer, picture = c.diagnose("app"), views.kubelet(c, "app").frame["interior"]["note"]
    assert answer.sure != "certain"
    for text in (answer.text(), picture, read_ending(c).why):
        first = text.partition(". ")[0]
        assert first.startswith("kubelab") and DOUBTFUL[name][0] in first, text


@pytest.mark.parametrize("name", mark_others(CERTAIN, "sweep", keep=4))
def test_a_known_fact_is_still_certain(name):
    answer = run_broken(name).diagnose("app")
    assert answer.sure == "certain" and CERTAIN[name][0] in answer.text()
    assert "real cluster" not in answer.text()


@pytest.mark.parametrize("name", HEALTHY)
def test_a_name_or_a_fault_of_the_shell_fails_no_pod(name):
    assert run(HEALTHY[name], seconds=12).diagnose("app").state == "Healthy"


@pytest.mark.parametrize("name", mark_others(BROKEN, "sweep", keep=3))
def test_every_reader_names_the_same_cause_or_none(name):
    c = run_broken(name).fork()
    (root, refusal, _), target = find_cause(c), c.get("Pod", "app")
    cause = describe_refusal(refusal, target).lower() if refusal else ""
    diagnosis = c.diagnose("app").text().lower()
    assert cause in diagnosis
    assert (c.diagnose("app").sure == "cannot say") == is_limit(refusal)
    check = _reveal_clue(Problems(c), root, target)
    assert check.removeprefix("it ").lower() in diagnosis
    for box in views.kubelet(c, "app").frame["interior"]["containers"]:
        notes = [one["note"] for one in box["inside"]["processes"] if one["has_failed"]]
        own = wording.describe_refusal(refusal)
        assert all(note in own or "exited" in note or "SIG" in note for note in notes), notes
    for chapter in get_story(c, len(c.trace)).list_chapters(c):
        for told in (one.values.get("refusal") for one in chapter.milestones):
            assert told is None or describe_refusal(told, target).lower() == cause
        assert "The pod sets" not in chapter.why or "hostnetwork" in cause
    ending = read_ending(c).ending
    for fact in (one for one in ending.clues if one.values.keys() & {"is_recorded", "is_limit"}):
        assert fact.values["text"].lower().startswith(cause)


@pytest.mark.parametrize("name", mark_others(BROKEN, "sweep", keep=2))
def test_no_cause_depends_on_a_log(name, monkeypatch):
    root, refusal, texts = find_cause(run_broken(name))
    sure = run_broken(name).diagnose("app").sure
    noise = "error: /conf/x: No such file, Permission denied, in use, Read-only file system"
    log, write = Process.log, Process.write
    monkeypatch.setattr(Process, "log", lambda self, line: log(self, noise))
    monkeypatch.setattr(Process, "write", lambda self, text: write(self, f"{noise}\n"))
    c = run(*BROKEN[name])
    other_root, other_refusal, other_texts = find_cause(c)
    assert (other_root.root_cause, other_refusal, other_texts) == (root.root_cause, refusal, texts)
    assert c.diagnose("app").sure == sure


def test_a_volume_that_is_not_simulated_is_not_blamed():
    c = run(mount(pod("nginx"), SITE, {"nfs": {"server": "10.0.0.5", "path": "/"}}), seconds=10)
    assert c.diagnose("app").sure == "cannot say"
    assert read_ending(c).why.startswith("kubelab has no nfs storage")


def test_copying_an_unknown_directory_leaves_the_volume_writable():
    writer = shell("touch /d/a && sleep 99", spec=copy_from_image("/dist/."))
    assert run(mount(writer, "/d", EMPTY), seconds=12).diagnose("app").state == "Healthy"


def test_check_leaves_an_init_container_its_wait():
    wait = after("busybox", "sh", "-c", "until nslookup db; do sleep 2; done")
    c = run(mount(pod("nginx", spec=wait), "/d", EMPTY))
    root, _, _ = find_cause(c)
    assert root.reason == "init container"
    assert _reveal_clue(Problems(c), root, c.get("Pod", "app")) == ""


def test_check_names_the_request_of_an_init_container():
    spec = after("busybox", "true")
    spec["initContainers"][0]["resources"] = {"requests": {"memory": "500Gi"}}
    c = run(mount(pod("nginx", spec=spec, resources={"requests": {"cpu": "100m"}}), "/d", EMPTY))
    problems = Problems(c)
    clue = _reveal_clue(problems, problems.find(APP).root, c.get("Pod", "app"))
    assert clue == "it requests 500Gi memory"


def test_nginx_logs_why_it_refuses_a_probe():
    assert 'directory index of "' in str(run_broken("empty site").fork().kubectl("logs app"))
    assert "access forbidden by rule" in str(run_broken("deny").fork().kubectl("logs app"))


def test_the_picture_marks_a_stand_in_and_shows_no_internal_value():
    c = run(pod("acme/till:1", livenessProbe=get(port="web")), seconds=15)
    svg = views.kubelet(c, "app").picture().svg()
    assert "stand-in" in svg and "any port" in svg
    assert ">:0<" not in svg and "0 of 0" not in svg


def test_a_refusal_is_shown_only_beside_its_own_probe():
    c = run(site(livenessProbe=get(port="web")), seconds=15)
    (box,) = views.kubelet(c, "app").frame["interior"]["containers"]
    notes = {one["name"]: one["note"] for one in box["inside"]["checks"]}
    assert notes == {"liveness": "no port has this name", "readiness": "hidden by a mount"}


@pytest.mark.parametrize("pause", ["sleep $(echo 1 | bc -l)", "sleep x & wait $!"])
def test_a_loop_whose_sleep_fails_sends_few_requests(pause):
    loop = f"while true; do nc -z kubernetes 443; {pause}; echo pass $?; done"
    c = run(shell(loop, "acme/load:1"), seconds=20)
    log = str(c.kubectl("logs app"))
    assert 10 < log.count("pass") < 40 and "waits for 1 s instead" in log
    assert "pass 0" not in log


def test_the_advice_for_an_empty_host_path_makes_the_pod_ready():
    c = run_broken("empty hostPath").fork()
    assert "`ssh node-1`" in c.diagnose("app").text()
    c.terminal("ssh node-1\necho hello | sudo tee /mnt/site/index.html\nexit")
    c.run(15)
    assert c.diagnose("app").state == "Healthy"
