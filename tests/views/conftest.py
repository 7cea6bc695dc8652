"""Fixtures that share a settled cluster in each module, and compare pictures with golden files."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab import Cluster
from tests.support.golden import read_section
from tests.views.picture_text import FOLDER, describe_picture


@pytest.fixture(scope="module")
def built(request: Any) -> Any:
    """A settled two-node cluster with the test module's MANIFEST applied."""
    cluster = Cluster(nodes=2)
    cluster.settle()
    cluster.apply(request.module.MANIFEST)
    cluster.settle()
    return cluster


@pytest.fixture
def cluster(built: Any) -> Any:
    return built.fork()


@pytest.fixture
def check_picture(request, update_golden):
    """Compare all the text of a view's picture with `golden/pictures`. Call it once in a case."""

    def check(view):
        text = describe_picture(view.picture())
        assert text == read_section(FOLDER, request.node, text if update_golden else None)

    return check
