"""Pods that are broken in the ways that people report. Each has its true cause in a comment."""

import pytest

from tests.explain.health.failing_pods import image, mount, pod, shell, tell, with_files
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

PASSWORD = [{"name": "POSTGRES_PASSWORD", "value": "example"}]
DATA = "/var/lib/postgresql/data"
EMPTY_DIR = {"emptyDir": {}}
NGINX_CONF = "events {}\nhttp {\n  include /etc/nginx/mime.types;\n  server { listen 80; }\n}\n"
PROXY = "server {\n  listen 80;\n  location / { proxy_pass http://hello; }\n}\n"


def user(uid):
    return {"runAsUser": uid, "runAsGroup": uid, "runAsNonRoot": True}


def after_init(target, main=None):
    """Turn a pod's container into an init container, before one that has the same mounts."""
    spec = (target[-1] if isinstance(target, list) else target)["spec"]
    init = spec["containers"][0]
    mounts = {"volumeMounts": init.get("volumeMounts", [])}
    spec["containers"] = [{"name": "main", "image": "nginx", **mounts, **(main or {})}]
    spec["initContainers"] = [{**init, "name": "prepare"}]
    return target


def deployment(target):
    labels = {"app": "app"}
    template = {"metadata": {"labels": labels}, "spec": target["spec"]}
    spec = {"selector": {"matchLabels": labels}, "template": template}
    return {**target, "apiVersion": "apps/v1", "kind": "Deployment", "spec": spec}


# The words that name the cause, and the steps.
CASES = {
    # User 33 cannot write to nginx's cache, which belongs to root.
    "nginx as another user": (
        "user 33, but /var/cache/nginx belongs to root",
        deployment(pod("nginx:alpine", securityContext=user(33))),
    ),
    # User 1000 cannot create a file in /, which belongs to root.
    "file in the root directory": (
        "user 1000, but / belongs to root",
        shell("set -e; env > /env; sleep 999", "alpine", securityContext=user(1000)),
    ),
    # The probe's program does not exist.
    "unknown probe command": (
        "has no program invalid",
        deployment(shell("sleep 600", livenessProbe={"exec": {"command": ["invalid"]}})),
    ),
    # The probe takes longer than its timeout of a second.
    "slow probe": (
        "timed out",
        pod("nginx:1.27.1", livenessProbe={"exec": {"command": ["sleep", "60"]}}),
    ),
    # The server has no such path.
    "wrong probe path": (
        "requests /wrong",
        pod("nginx", livenessProbe={"httpGet": {"path": "/wrong", "port": 80}}),
    ),
    # A ConfigMap's mount is read-only.
    "chown on a ConfigMap": (
        "ConfigMap files, which is always read-only",
        after_init(
            with_files(
                pod("busybox", "chown", "-R", "65534:82", "/srv/cfg"), "/srv/cfg", {"a": "b"}
            )
        ),
    ),
    # Even root needs CAP_CHOWN.
    "chown without capabilities": (
        "lacks the capability CHOWN",
        after_init(
            mount(
                pod(
                    "busybox",
                    *("chown", "-R", "472:472", "/var/lib/grafana"),
                    securityContext={"runAsUser": 0, "capabilities": {"drop": ["ALL"]}},
                ),
                "/var/lib/grafana",
                EMPTY_DIR,
            )
        ),
    ),
    # The pod's runAsUser also applies to the init container, and only root can chown.
    "chown as the pod's user": (
        "runs as user 100,",
        after_init(
            mount(
                shell("chown -R 100:1000 /vault/logs", spec={"securityContext": user(100)}),
                "/vault/logs",
                EMPTY_DIR,
            )
        ),
    ),
    # The script has no execute bit. A plain COPY would give it one, as on Windows.
    "entrypoint without chmod": (
        "/start.sh is not executable",
        image(
            {
                "Dockerfile": 'FROM alpine\nCOPY --chmod=644 start.sh /\nCMD ["/start.sh"]\n',
                "start.sh": "#!/bin/sh\nsleep 999\n",
            }
        ),
        pod("mine:1"),
    ),
    # A distroless image has no shell.
    "shell in distroless": (
        "has no program /bin/sh",
        after_init(pod("gcr.io/distroless/static", "/bin/sh", "-c", "chown 101 /data")),
    ),
    # The volume's root has a lost+found, and initdb needs an empty directory.
    "lost+found": (
        "contains lost+found",
        after_init(
            mount(pod("busybox", "mkdir", "-p", f"{DATA}/lost+found"), DATA, EMPTY_DIR),
            {"image": "postgres:13.2", "env": PASSWORD},
        ),
    ),
    # The volume belongs to root, and the database runs as another user.
    "database on root's volume": (
        "belongs to root",
        mount(
            pod(
                "postgres:16",
                env=[*PASSWORD, {"name": "PGDATA", "value": "/pgdata/root/data"}],
                securityContext=user(999),
            ),
            "/pgdata",
            {"hostPath": {"path": "/mnt/pg", "type": "DirectoryOrCreate"}},
        ),
    ),
    # Without subPath, the mount hides the rest of /etc/nginx.
    "mount over /etc/nginx": (
        "mounted on /etc/nginx hides",
        with_files(pod("nginx"), "/etc/nginx", {"nginx.conf": NGINX_CONF}),
    ),
    # The backend's Service does not exist.
    "proxy without a backend": (
        "no Service is named hello",
        with_files(pod("nginx"), "/etc/nginx/conf.d", {"frontend.conf": PROXY}),
    ),
    # The node has no such file.
    "missing hostPath file": (
        "/root/conf/nginx.conf is not a file",
        mount(
            pod("nginx"),
            "/etc/nginx/nginx.conf",
            {"hostPath": {"path": "/root/conf/nginx.conf", "type": "File"}},
        ),
    ),
    # The ConfigMap's key is not the name that the command uses.
    "wrong key": (
        "ConfigMap files is mounted on /redis-master, and has no file for /redis-master/redis.conf",
        with_files(
            pod("redis:7", "redis-server", "/redis-master/redis.conf"),
            "/redis-master",
            {"redis-config": "maxmemory 2mb\n"},
        ),
    ),
    # The path in args has a typo.
    "mistyped path": (
        "has no file /usr/loca/etc/redis/redis.conf",
        with_files(
            pod("redis:5.0.4", args=["/usr/loca/etc/redis/redis.conf"]),
            "/usr/local/etc/redis",
            {"redis.conf": "maxmemory 2mb\n"},
        ),
    ),
    # BusyBox has no curl.
    "curl in BusyBox": (
        "has no program curl",
        pod("busybox", "curl", args=["web:80"], spec={"restartPolicy": "Never"}),
    ),
    # The kubelet sends the probe, so 127.0.0.1 is the node.
    "probe with a host": (
        "127.0.0.1 is the node",
        pod("nginx", startupProbe={"httpGet": {"host": "127.0.0.1", "port": 80}}),
    ),
    # `exit` is a command of the shell, and the probe runs without one.
    "builtin as a probe": (
        "exit is built into a shell",
        pod("nginx", livenessProbe={"exec": {"command": ["exit", "1"]}}),
    ),
}


@pytest.mark.parametrize("name", mark_others(CASES, "sweep", keep=3))
def test_the_ending_and_diagnose_name_the_true_cause(name):
    words, *steps = CASES[name]
    for text in tell(*steps):
        assert words in text
