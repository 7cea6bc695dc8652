from textwrap import dedent

import pytest

from kubelab import Cluster

PYTHON = 'FROM python:3.12-slim\nWORKDIR /app\nCOPY . .\nCMD ["python", "app.py"]\n'


def new_cluster(seed=0):
    cluster = Cluster(nodes=2, seed=seed)
    cluster.settle()
    cluster.kubectl("run client --image=curlimages/curl -- sleep infinity")
    cluster.settle()
    return cluster


class Lab:
    """A cluster with shortcuts for building, deploying and calling apps."""

    def __init__(self, cluster, folder):
        self.c, self.folder = cluster, folder

    def write(self, name, files):
        for path, text in files.items():
            file = self.folder / name / path
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(text if isinstance(text, bytes) else dedent(text).encode())
        return self.folder / name

    def build(self, name, files, **options):
        files = {"app.py": files} if isinstance(files, str) else files
        folder = self.write(name, {"Dockerfile": PYTHON, **files})
        return self.c.build_image(f"{name}:1", folder, **options)

    def run(self, name, files=None, port=5000, spec=None, **container):
        """Start a pod and a Service, after building the image if `files` is given."""
        if files is not None:
            self.build(name, files)
        pod = {"containers": [{"name": name, "image": f"{name}:1", **container}], **(spec or {})}
        metadata = {"name": name, "labels": {"app": name}}
        self.c.apply({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": pod})
        self.c.kubectl(f"expose pod {name} --port={port}")
        self.c.run(8)

    def get(self, url):
        return self.c.curl("client", url)

    def sh(self, command):
        return self.c.kubectl(["exec", "client", "--", "sh", "-c", command])

    def logs(self, name):
        return self.c.kubectl(f"logs {name}")

    def status(self, name):
        return self.c.get("pod", name)["status"]["containerStatuses"][0]

    def exit_code(self, name):
        status = self.status(name)
        return (status["state"].get("terminated") or status["lastState"]["terminated"])["exitCode"]

    def fork(self):
        return Lab(self.c.fork(), self.folder)


@pytest.fixture(scope="session")
def started():
    return new_cluster()


@pytest.fixture
def lab(started, tmp_path):
    return Lab(started.fork(), tmp_path)
