"""A cluster that 0.14.0 saved keeps its CAs, which that release marked CA:FALSE, and its nginx."""

from pathlib import Path

import pytest

from kubelab import Cluster

pytestmark = [pytest.mark.slow, pytest.mark.promise]

CURL = "curl -sS --cacert ca.crt https://shop.test/"


@pytest.fixture(scope="module")
def opened():
    c = Cluster.open(Path(__file__).parent / "8b13b92/authority.kubelab")
    c.settle()
    return c


def test_its_root_and_its_intermediate_are_trusted(opened):
    assert opened.fork().terminal(CURL) == "shop\n"


def test_its_root_signs_a_new_certificate(opened):
    c = opened.fork()
    c.terminal("""
openssl x509 -req -in tls.csr -CA ca.crt -CAkey ca.key -out new.crt
kubectl delete secret shop
kubectl create secret tls shop --cert=new.crt --key=tls.key
""")
    c.settle()
    assert c.terminal(CURL) == "shop\n"


def test_its_nginx_keeps_running_without_a_certificate(opened):
    c = opened.fork()
    assert c.kubectl("exec secure -- curl -s localhost").strip() == "kept"
    assert c.get("pod/secure")["status"]["containerStatuses"][0]["restartCount"] == 0
