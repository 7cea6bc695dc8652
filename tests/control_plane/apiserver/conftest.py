"""Fixtures for the API server conformance tests: a settled cluster and forks of it."""

from __future__ import annotations

import pytest

from kubelab import Cluster


@pytest.fixture(scope="session")
def settled() -> Cluster:
    """Return a settled control plane without nodes."""
    cluster = Cluster(nodes=0, dns=False)
    cluster.settle()
    return cluster


@pytest.fixture
def c(settled: Cluster) -> Cluster:
    return settled.fork()
