"""A workstation in memory, and a way to type commands on it."""

import contextlib
import shlex

import pytest

from kubelab import Cluster
from kubelab.network.payloads import HttpRequest
from kubelab.tools import standins


class Laptop:
    """A `Workstation` whose files are in one folder."""

    def __init__(self, folder, cluster=None):
        self.folder = folder
        self.workstation = standins.Workstation(Cluster, cluster)
        self.env = {}

    def read_text(self, path):
        return (self.folder / path).read_text("utf-8")

    def write_text(self, path, text):
        (self.folder / path).parent.mkdir(exist_ok=True)
        (self.folder / path).write_text(text, "utf-8")

    def open_folder(self, path):
        return contextlib.nullcontext(self.folder / path)

    def run(self, line, stdin="", status=0):
        invocation = standins.Invocation(tuple(shlex.split(line)), self, self.env, lambda: stdin)
        result = standins.run(self.workstation, invocation)
        assert result.status == status, result
        return result

    @property
    def cluster(self):
        return self.workstation.current.cluster

    def kubectl(self, line):
        return str(self.cluster.kubectl(line))

    def list_names(self, kind):
        return [obj["metadata"]["name"] for obj in self.cluster.list(kind)]

    def build(self, name, page, command="docker build"):
        self.write_text("app/Dockerfile", "FROM nginx\nCOPY index.html /usr/share/nginx/html/\n")
        self.write_text("app/index.html", page)
        return self.run(f"{command} -t {name} app")

    def get(self, host, port, path="/"):
        """Return the status and body of a page, or None if nothing listens."""
        destination = self.workstation.resolve(host, port)
        if destination is None:
            return None
        exchange = destination.send(HttpRequest("GET", host, path, (("Host", host),)))
        return exchange.status, exchange.body

    def get_service(self, name):
        port = self.run(f"minikube service {name} --url").stdout.rpartition(":")[2]
        return self.get("127.0.0.1", int(port))

    def get_pod_state(self, name):
        self.cluster.run(8)
        return self.kubectl(f"get pod {name} --no-headers").split()[2]


@pytest.fixture
def laptop(tmp_path):
    return Laptop(tmp_path)
