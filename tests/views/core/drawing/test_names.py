"""Shortened names keep what tells them apart."""

from itertools import product

import pytest

from kubelab.views.core.drawing.fonts import measure_text, shorten_names
from kubelab.views.core.drawing.label_lists import shorten_labels
from kubelab.views.core.drawing.names import NODES, Names
from tests.support import campus

POD = "campus-portal-grading-service-95f8b4597-hc9mh"
FAMILIES = {
    "release": campus.SERVICES,
    "replicas": [f"plants-7c6f6b95f9-{end}" for end in ("bcd6r", "bcf6r", "bxf6r", "bcdzz")],
    "ordinals": [f"elasticsearch-master-{number}" for number in (0, 1, 10, 11, 21, 101)],
    "one word": [f"{'m' * 30}{letter}{'w' * 32}" for letter in "abcd"],
    "nested": ["payment-gateway" + "-proxy" * count for count in range(5)],
    "two places": [f"shop-{a}-order-history-{b}-service" for a, b in product("abc", "xyz")],
    "three places": [
        f"{a}-payments-{b}-reconciliation-{c}"
        for a, b, c in product(("prod", "test"), ("eu", "us"), ("api", "job"))
    ],
    "lengths": ["a" * length for length in (61, 62, 63)],
}


@pytest.mark.parametrize("family", FAMILIES)
def test_labels_fit_and_differ(family):
    names = list(FAMILIES[family])
    for room in (54, 66, 80, 110, 170, 260):
        labels = shorten_names(names, room, 12)
        assert len(set(labels)) == len(names), (room, labels)
        for name, label in zip(names, labels, strict=True):
            assert measure_text(label, 12) <= room
            assert (label == name) == (measure_text(name, 12) <= room)


@pytest.mark.parametrize(
    ("name", "length", "label"),
    [
        ("campus-portal-grading-service", 20, "…grading-service"),
        ("campus-portal-grading-service", 12, "…grading…"),
        (POD, 40, "campus-portal-grading-service-…-hc9mh"),
        (POD, 15, "…grading…hc9mh"),
        (POD, 11, "…grad…hc9mh"),
        (POD, 9, "…gradi…mh"),
        ("nginx-deployment-7d6869886d-7zxx8", 12, "nginx…7zxx8"),
        (f"{campus.SERVICES[-1]}-5d555j6bfq", 16, "…timetable…j6bfq"),
        ("nginx-service", 10, "nginx…"),
        ("campus-portal-postgresql-0", 14, "…postgresql-0"),
        ("data-campus-portal-postgresql-0", 18, "data…postgresql-0"),
        (campus.NODES[0], 20, "ip-192-168-101-214"),
        (campus.NODES[0], 12, "…101-214"),
        ("scheduling-control-plane", 9, "…control…"),
        ("scheduling-worker", 9, "…worker"),
    ],
)
def test_what_names_share_goes_first(name, length, label):
    kinds = {
        "deployments": [*campus.SERVICES, "nginx-deployment"],
        "statefulsets": [campus.DATABASE],
        "services": ["nginx-service"],
        "pods": [POD, f"{campus.DATABASE}-0"],
        "persistentvolumeclaims": [f"data-{campus.DATABASE}-0"],
        NODES: [*campus.NODES, "scheduling-control-plane", "scheduling-worker"],
    }
    assert Names(kinds).abbreviate(name, lambda one: len(one) <= length) == label


@pytest.mark.parametrize(
    "values", [("production", "preview", "staging"), ("eu-central-1a", "eu-central-1b")]
)
def test_the_values_of_a_label_stay_different(values):
    labels = [f"environment={value}" for value in values]
    for room in range(80, 240, 10):
        lines = {shorten_labels([label, "disk=ssd"], labels, room) for label in labels}
        assert len(lines) == len(values)
        assert all(one.startswith("env") and measure_text(one, 12) <= room + 0.1 for one in lines)
