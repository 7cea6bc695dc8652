"""A served cluster accepts only its own credentials, and no requests from web pages."""

import base64
import json
from http.client import HTTPConnection

import pytest

from kubelab import Cluster
from tests.tools.serve.test_server import ask, bearer

pytestmark = pytest.mark.native
SECRET = """{apiVersion: v1, kind: Secret, type: kubernetes.io/service-account-token,
  metadata: {name: legacy, annotations: {kubernetes.io/service-account.name: default}}}"""


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster(nodes=1, dns=False)
    cluster.settle()
    return cluster


def issue_tokens(cluster):
    cluster.apply(SECRET)
    cluster.settle()
    legacy = base64.b64decode(cluster.get("Secret", "legacy")["data"]["token"]).decode()
    return [cluster.kubectl("create token default").strip(), legacy]


def test_tokens_of_an_identical_cluster_are_rejected(cluster, tmp_path):
    served, twin = cluster.fork(), cluster.fork()
    with served.serve(speed=0, kubeconfig=str(tmp_path / "config")) as server:
        for token in issue_tokens(served):
            assert ask(server, "/api", Authorization=f"Bearer {token}")[0] == 200
        for token in [*issue_tokens(twin), "a.b.c", "a.W10.c", "é"]:
            assert ask(server, "/api", Authorization=f"Bearer {token}")[0] == 401
        assert ask(server, "/api", Authorization=bearer(server), Host="other.test")[0] == 403


def test_requests_from_other_sites_are_rejected(cluster, tmp_path):
    with cluster.fork().serve(speed=0, http=True, kubeconfig=str(tmp_path / "config")) as server:

        def run_command(headers):
            connection = HTTPConnection("127.0.0.1", server.port)
            body = json.dumps({"node": "node-1", "command": "true"})
            connection.request("POST", "/kubelab/shell", body, headers)
            status = connection.getresponse().status
            connection.close()
            return status

        for headers in ({}, {"Origin": server.url}, {"Host": f"localhost:{server.port}"}):
            assert run_command(headers) == 200, headers
        for headers in (
            {"Origin": "https://other.test"},
            {"Origin": "null"},
            {"Origin": "http://localhost"},
            {"Origin": "http://127.0.0.1:1"},
            {"Host": "other.test", "Origin": "http://other.test"},
            {"Host": "127.0.0.1.other.test"},
            {"Host": "["},
            {"Sec-Fetch-Site": "cross-site"},
        ):
            assert run_command(headers) == 403, headers
