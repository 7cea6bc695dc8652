import pytest

from kubelab import Cluster


@pytest.fixture
def path(tmp_path):
    return tmp_path / "week 3.kubelab"


@pytest.fixture
def reopen(path):
    def reopen(cluster, **options):
        cluster.save(path)
        return Cluster.open(path, **options)

    return reopen
