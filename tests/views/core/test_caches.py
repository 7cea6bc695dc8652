"""A cluster owns what its views have worked out, and takes it along when it is freed."""

import gc
import weakref

import pytest

from kubelab import Cluster, views
from kubelab.learn.traces import fork_at
from kubelab.tools.terminal.session import TerminalSession
from kubelab.views.dashboard_view.served import ServedPage

pytestmark = pytest.mark.slow


def count_clusters():
    return sum(type(one) is Cluster for one in gc.get_objects())


@pytest.mark.sweep
def test_one_collection_frees_a_cluster_with_its_previews():
    gc.collect()
    before = count_clusters()
    c = Cluster(nodes=2)
    c.kubectl("create deployment web --image=nginx --replicas=2")
    c.settle()
    views.scheduler(c).use("cpu", "500").state()
    views.etcd(c).back().state()
    c.show().end().state()
    fork_at(c, 50)
    assert count_clusters() > before + 1
    del c
    gc.collect()
    assert count_clusters() <= before


@pytest.mark.sweep
def test_a_closed_dashboard_releases_its_desk():
    c = Cluster(nodes=1)
    page = ServedPage(c, "lab", TerminalSession)
    desk = weakref.ref(page._live.view.desk)
    assert desk() is not c.show().desk
    del page
    gc.collect()
    assert desk() is None
