"""Described images that log in, call by themselves and run commands, and their databases."""

import pytest

from kubelab import Cluster, views
from kubelab.explain.checkup.findings import run_checkup
from kubelab.explain.health.problems import Problems
from kubelab.node.programs.logins import hide_login
from kubelab.node.runtime.custom_images import description
from kubelab.node.runtime.custom_images.image import ImageError
from tests.support.tiers import mark_others

# Every character here means something in a URL or in SQL.
FIRST, SECOND = "f@r/st:1#", "sec;ond%41"
# The image, its port, its data, the password's variable, the URL, and the repair.
SERVERS = {
    "postgres": (
        "postgres:16", 5432, "/var/lib/postgresql/data", "POSTGRES_PASSWORD",
        "postgres://postgres:{{ env.PASSWORD }}@db:{{ env.PORT }}/postgres",
        ["psql", "-U", "postgres", "-c", f"ALTER USER postgres WITH PASSWORD '{SECOND}';"],
    ),
    "mysql": (
        "mysql:8.4", 3306, "/var/lib/mysql", "MYSQL_ROOT_PASSWORD",
        "mysql+pymysql://root:{{ env.PASSWORD }}@db/mysql",
        ["mysql", f"-p{FIRST}", "-e", f"alter user 'root'@'%' identified by '{SECOND}'; select 1"],
    ),
    "mongo": (
        "mongo:8", 27017, "/data/db", "MONGO_INITDB_ROOT_PASSWORD",
        "mongodb://root:{{ env.PASSWORD }}@db/shop?authSource=admin",
        ["mongosh", "-uroot", f"-p{FIRST}", "--eval", f'db.changeUserPassword("root", "{SECOND}")'],
    ),
}  # fmt: skip
URL = SERVERS["postgres"][4]


def deploy(c, name, image, port, variable, volume=None, **container):
    env = [{"name": variable, "valueFrom": {"secretKeyRef": {"name": "db", "key": "password"}}}]
    pod = {"containers": [{"name": name, "image": image, "env": env, **container}]}
    if volume:
        pod["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
        pod["containers"][0]["volumeMounts"] = [
            {"name": "data", "mountPath": volume, "subPath": "d"}
        ]
    template = {"metadata": {"labels": {"app": name}}, "spec": pod}
    spec = {"selector": {"matchLabels": {"app": name}}, "template": template}
    c.apply(
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": spec}
    )
    c.kubectl(f"expose deployment {name} --port={port}")


def set_password(c, password):
    data = {"metadata": {"name": "db"}, "stringData": {"password": password}}
    c.apply({"apiVersion": "v1", "kind": "Secret", **data})


def start(c, image, server="postgres"):
    """Start a database on a claim, and then an API with this description."""
    name, port, data, variable, *_ = SERVERS[server]
    set_password(c, FIRST)
    c.apply(
        "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}, "
        "spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}"
    )
    deploy(c, "db", name, port, variable, data)
    c.run(15)
    c.add_image("api", image)
    deploy(c, "api", "api:1", 80, "PASSWORD")
    c.run(8)
    return c


def serving(url):
    return {"ports": [80], "routes": [{"path": "/", "calls": [{"url": url}]}]}


def rotate(c):
    set_password(c, SECOND)
    c.kubectl("rollout restart deploy/db deploy/api")
    c.run(12)


def list_findings(c):
    return [one.text for one in run_checkup(Problems(c)) if not one.is_quiet]


@pytest.mark.parametrize("server", mark_others(SERVERS, "sweep", keep=1))
def test_a_refused_login_is_traced_to_the_disk_and_mended(lab, server):
    *_, variable, url, repair = SERVERS[server]
    c = start(lab.c, serving(url), server)
    c.load.start("http://api/", rps=10)
    c.run(3)
    assert (lab.get("api").status, c.load.stats().error_rate, list_findings(c)) == (200, 0, [])
    rotate(c)
    assert (lab.get("api").status, c.load.stats(last=2).error_rate) == (502, 1)
    (finding,) = list_findings(c)
    assert f"db ignores the new {variable}, and keeps the password that its disk" in finding
    shown = f"{finding}{lab.get('api').body}{c.load.stats()}{lab.logs('deploy/api')}"
    assert "ond" not in shown.replace("second", "").replace("respond", "")
    c.kubectl(["exec", "deploy/db", "--", *repair])
    c.run(6)
    assert (lab.get("api").status, c.load.stats(last=3).error_rate) == (200, 0)
    c.kubectl("rollout restart deploy/db")
    c.run(15)
    assert (lab.get("api").status, list_findings(c)) == (200, [])


@pytest.mark.parametrize(
    ("image", "url", "cause"),
    mark_others(
        [
            (
                "redis -- --requirepass a",
                "redis://:b@db/0",
                "the password that it was started with",
            ),
            ("redis -- --requirepass a", "redis://db", "the client sends none"),
            ("redis -- --requirepass a", "redis://default:a@db", ""),
            ("redis", "redis://db", ""),
            ("redis", "redis://:a@db", "has none"),
            ("redis", "postgres://db:6379", "which the URL's scheme does not match"),
            ("postgres --env POSTGRES_PASSWORD=a", "postgresql://postgres:a%0A@db", "a newline"),
            ("postgres --env POSTGRES_PASSWORD=a", "postgres://app:a@db", "has no user app"),
            ("postgres --env POSTGRES_PASSWORD=a", "postgres://:a@db/shop", "no database shop"),
            ("postgres --env POSTGRES_PASSWORD=a@b", "postgres://db?password=a@b", ""),
            ("postgres --env POSTGRES_PASSWORD=a", "postgres://db?user=x&password=a", "no user x"),
            ("mariadb --env MARIADB_ROOT_PASSWORD=a", "mysql://root:a@db", ""),
            ("mongo", "mongodb://db/shop", ""),
            ("mongo --env MONGO_INITDB_ROOT_PASSWORD=a", "mongodb://db/shop", "sends none"),
            ("mongo --env MONGO_INITDB_ROOT_PASSWORD=a", "mongodb://root:a@db/shop", "authSource"),
        ],
        "sweep",
        keep=1,
    ),
)
def test_the_server_says_why_it_has_refused_a_login(lab, image, url, cause):
    port = {"r": 6379, "p": 5432, "ma": 3306, "mo": 27017}
    port = port.get(image[0]) or port[image[:2]]
    lab.c.kubectl(f"run db --expose --port={port} --image={image}")
    lab.c.add_image("api", serving("{{ env.URL }}"))
    lab.run("api", port=80, env=[{"name": "URL", "value": url}])
    assert lab.get("api").status == (502 if cause else 200)
    assert [cause in one for one in list_findings(lab.c)] == [True] * bool(cause)


@pytest.mark.slow
def test_an_app_exits_if_a_call_at_its_start_fails(lab):
    c = start(lab.c, {"ports": [80], "calls": [{"url": URL, "retries": 1}]})
    assert lab.get("api").status == 200
    rotate(c)
    c.kubectl("rollout restart deploy/api")
    c.run(20)
    assert "keeps the password that its disk was created with" in str(c.diagnose("deploy/api"))


@pytest.mark.slow
def test_a_worker_calls_at_its_interval_also_in_an_opened_cluster(lab, tmp_path):
    lab.c.add_image("web", {"ports": [80], "routes": [{"path": "/", "log": "polled"}]})
    lab.run("web", port=80)
    lab.c.add_image("worker", {"calls": [{"url": "http://web/", "every": "5s"}]})
    lab.run("worker")
    assert lab.c.settle()
    lab.c.save(tmp_path / "c.kubelab")
    c = Cluster.open(tmp_path / "c.kubelab")
    before = c.kubectl("logs web").count("polled")
    c.run(31)
    assert c.kubectl("logs web").count("polled") - before == 6
    c.kubectl("delete service web")
    c.run(45)
    assert c.get("pod/worker")["status"]["containerStatuses"][0]["restartCount"]
    assert "error: http://web/ failed" in c.kubectl("logs worker")


@pytest.mark.slow
def test_an_opened_cluster_repeats_only_the_unfinished_calls_at_a_start(lab, tmp_path):
    lab.c.add_image("web", {"ports": [80]})
    lab.run("web", port=80)
    calls = [{"url": "http://web/", "retries": 10, "backoff": "1s"}]
    lab.c.add_image("api", {"ports": [80], "calls": calls})
    lab.run("early", image="api", port=80)
    lab.c.kubectl("delete service web")
    lab.c.run(35)
    lab.run("late", image="api", port=80)
    lab.c.save(tmp_path / "c.kubelab")
    c = Cluster.open(tmp_path / "c.kubelab")
    assert [c.curl("client", name).status for name in ("early", "late")] == [200, 0]
    c.kubectl("expose pod web --port=80")
    c.run(70)
    assert c.curl("client", "late").status == 200


@pytest.mark.slow
def test_other_commands_make_their_calls_and_end(lab):
    c = start(lab.c, {"ports": [80], "commands": {"manage.py migrate": [{"url": URL}]}})
    assert c.kubectl("exec deploy/api -- python /app/manage.py migrate") == ""
    c.kubectl("create job locked-out --image=api:1 -- python manage.py migrate --noinput")
    c.kubectl("create job unknown --image=api:1 -- npm run seed")
    deploy(c, "both", "api:1", 80, "PASSWORD", command=["sh", "-c", "./manage.py migrate && serve"])
    c.run(15)
    assert lab.get("both").status == 200
    assert c.get("job/locked-out")["status"]["failed"]
    assert c.get("job/unknown")["status"]["succeeded"]
    assert "npm run seed is not among the `commands`" in lab.logs("job/unknown")


def test_an_unknown_command_of_an_init_container_is_no_sidecar(lab):
    lab.c.add_image("api", {"ports": [80]})
    init = {"name": "migrate", "image": "api:1", "args": ["npm", "run", "migrate"]}
    lab.run("api", port=80, spec={"initContainers": [init]}, command=["npm", "start"])
    assert lab.get("api").body == "api\n"


@pytest.mark.sweep
def test_postgres_refuses_the_data_of_another_major_version(lab):
    c = start(lab.c, serving(URL))
    old = c.fork()
    c.kubectl("set image deploy/db db=postgres:16.4-alpine")
    c.run(12)
    assert (lab.get("api").status, list_findings(c)) == (200, [])
    c.kubectl("set image deploy/db db=postgres:17")
    c.run(30)
    assert "its data is from PostgreSQL 16, which version 17" in str(c.diagnose("deploy/db"))
    # Earlier releases did not record the version.
    path = "/var/lib/postgresql/data/.kubelab-accounts"
    old.kubectl(["exec", "deploy/db", "--", "sed", "-i", r's/, "16", \[\]//', path])
    old.kubectl("set image deploy/db db=postgres:17")
    old.run(12)
    assert (old.curl("client", "api").status, list_findings(old)) == (200, [])


@pytest.mark.slow
def test_two_servers_on_one_data_directory_are_a_finding_after_the_rollout(lab):
    c = start(lab.c, serving(URL))
    c.kubectl("""patch deploy/db -p '{"spec": {"minReadySeconds": 20}}'""")
    c.kubectl("rollout restart deploy/db")
    c.run(10)
    assert (c.kubectl("get pods -l app=db").count("Running"), list_findings(c)) == (2, [])
    c.kubectl("scale deploy/db --replicas=2")
    c.run(70)
    assert ["2 servers of Deployment db use the same data" in one for one in list_findings(c)] == [
        True
    ]


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("calls: [{url: 'tcp://db:1', every: 0s}]", "at least 1s"),
        ("calls: [{url: 'mongodb+srv://db'}]", "must be a URL such as"),
        ("calls: [{url: 'http://a/{{ request.path }}'}]", "unknown placeholder"),
        ("commands: [migrate]", "must map"),
        ("commands: {migrate: yes}", "the calls of `migrate` must be a list"),
        ("commands: {'': []}", "at least one word"),
    ],
)
def test_mistakes_in_calls_and_commands_are_named(text, problem):
    with pytest.raises(ImageError, match=problem):
        description.load(text)


def test_an_older_description_keeps_its_digest():
    assert description.load(serving("tcp://db:1")).digest.startswith("sha256:8f2a23029949bc5b")


@pytest.mark.parametrize(
    ("url", "shown"),
    [
        ("postgres://app:p@ss/w?rd@db:5432/shop?sslmode=off", "postgres://db:5432/shop"),
        ("postgres://db/shop?user=app&password=p@ssword", "postgres://db/shop"),
        ("postgres://app:password", "postgres://app"),
        ("mongodb://app:password@a:1,b:2/shop", "mongodb://a:1,b:2/shop"),
        ("jdbc:postgresql://db/shop?password=p@ssword", "jdbc:postgresql://db/shop"),
        ("rediss://:pass/word@cache:6380", "rediss://cache:6380"),
        ("http://app:password@api/a?page=2", "http://api/a?page=2"),
        ("http://api:80/@ada?page=2", "http://api:80/@ada?page=2"),
    ],
)
def test_a_failed_call_is_told_without_its_password(url, shown):
    assert hide_login(url) == shown


@pytest.mark.slow
def test_the_disk_is_blamed_only_if_it_differs_from_the_servers_variable(lab):
    c = start(lab.c, serving("postgres://postgres:other@db/postgres"))
    assert lab.get("api").status == 502
    assert "expects the password that it was started with" in list_findings(c)[0]
    rotate(c)
    assert lab.get("api").status == 502
    assert "expects the password that its disk was created with" in list_findings(c)[0]


def test_a_loads_failures_have_no_password_of_an_http_call(lab):
    lab.c.add_image("api", serving("http://app:hunter2@ledger/"))
    lab.c.kubectl("run api --image=api:1 --port=80 --expose")
    lab.c.run(10)
    lab.c.load.start("http://api/", rps=10)
    lab.c.run(3)
    text = repr(lab.c.load.stats().failures)
    assert "call to http://ledger/ failed" in text and "hunter2" not in text


@pytest.mark.parametrize(
    ("url", "image", "port"),
    mark_others(
        [
            ("amqp://guest:hunter2@broker//", "rabbitmq:4", 5672),
            ("rediss://:hunter2@broker/0", "redis", 6379),
            ("stomp://broker:6379,other:6379", "redis", 6379),
        ],
        "sweep",
        keep=1,
    ),
)
def test_another_protocol_only_connects_also_under_load(lab, url, image, port):
    c = lab.c
    c.add_image("api", serving("{{ env.URL }}") | {"env": {"URL": url}})
    c.kubectl(f"run broker --image={image} --port={port} --expose")
    lab.run("api", port=80)
    c.run(10)
    c.load.start("http://api/", rps=10)
    c.run(3)
    assert c.load.stats().requests and not c.load.stats().errors
    assert lab.get("api").status == 200
    log = c.kubectl("logs api")
    assert log.count("only the connection was checked") == 1 and "hunter2" not in log
    c.kubectl("delete pod broker --now")
    c.run(6)
    assert "fail, because Service broker has no" in list_findings(c)[0]


def test_a_host_from_a_secret_stays_out_of_a_loads_failures_and_their_explanations(lab):
    c = lab.c
    set_password(c, "zq7Ledger9")
    c.add_image("api", serving("http://{{ env.HOST }}/"))
    deploy(c, "api", "api:1", 80, "HOST")
    c.run(10)
    c.load.start("http://api/", rps=10)
    c.run(3)
    failures = repr(c.load.stats().failures)
    assert "call to http://(hidden)/ failed" in failures and "resolve (hidden)" in failures
    answers = [str(c.diagnose(one)) for one in ("service/api", "deployment/api")]
    assert all("the host in HOST" in one for one in answers)
    states = [show(c).end().state() for show in (views.architecture, views.load)]
    assert "zq7ledger9" not in f"{failures} {answers} {states}".lower()
