import pytest

from kubelab import Cluster


@pytest.fixture(scope="session")
def web_cluster():
    cluster = Cluster(nodes=2)
    cluster.settle()
    cluster.kubectl("create deployment web --image=nginx --port=80")
    cluster.kubectl("expose deployment web --type=NodePort")
    cluster.kubectl("run box --image=busybox -- sleep 86400")
    cluster.settle()
    return cluster


@pytest.fixture
def c(web_cluster):
    """A cluster with the Deployment and NodePort Service `web`, and the pod `box`."""
    return web_cluster.fork()
