"""Matching requests to routes."""

import pytest

from kubelab.addons.ingress import routes, rules
from kubelab.api.objects import freeze
from kubelab.network.payloads import HttpRequest


def ingress(*paths, host="", name="web", **annotations):
    """Return an Ingress for one host, with paths written as `KIND PATH SERVICE`."""
    rows = [path.split() for path in paths]
    marks = {
        rules.ANNOTATION_PREFIX + key.replace("_", "-"): value for key, value in annotations.items()
    }
    return freeze(
        {
            "apiVersion": "networking.k8s.io/v1",
            "kind": "Ingress",
            "metadata": {"name": name, "namespace": "default", "annotations": marks},
            "spec": {
                "rules": [
                    {
                        "host": host,
                        "http": {
                            "paths": [
                                {
                                    "path": path,
                                    "pathType": kind,
                                    "backend": {
                                        "service": {"name": service, "port": {"number": 80}}
                                    },
                                }
                                for kind, path, service in rows
                            ]
                        },
                    }
                ]
            },
        }
    )


def taken(held, path, host="", **headers):
    """Return the Service that receives a request, or None if no route matches."""
    request = HttpRequest("GET", host, path, tuple(headers.items()))
    route = routes.match_route(rules.build_routes(held, {}), request)
    return route.targets[0].service if route else None


@pytest.mark.parametrize(
    ("paths", "path", "service"),
    [
        # These cases come from the "Examples" table in the Kubernetes Ingress documentation.
        (["Prefix / a"], "/any/path", "a"),
        (["Exact /foo a"], "/foo", "a"),
        (["Exact /foo a"], "/bar", None),
        (["Exact /foo a"], "/foo/", None),
        (["Exact /foo/ a"], "/foo", None),
        (["Prefix /foo a"], "/foo", "a"),
        (["Prefix /foo a"], "/foo/", "a"),
        (["Prefix /foo/ a"], "/foo", "a"),
        (["Prefix /foo/ a"], "/foo/", "a"),
        (["Prefix /aaa/bb a"], "/aaa/bbb", None),
        (["Prefix /aaa/bbb a"], "/aaa/bbb", "a"),
        (["Prefix /aaa/bbb/ a"], "/aaa/bbb", "a"),
        (["Prefix /aaa/bbb a"], "/aaa/bbb/", "a"),
        (["Prefix /aaa/bbb a"], "/aaa/bbb/ccc", "a"),
        (["Prefix /aaa/bbb a"], "/aaa/bbbxyz", None),
        (["Prefix / a", "Prefix /aaa b"], "/aaa/ccc", "b"),
        (["Prefix /aaa a", "Prefix / b"], "/ccc", "b"),
        (["Prefix /aaa a"], "/ccc", None),
        (["Prefix /foo a", "Exact /foo b"], "/foo", "b"),
        # nginx's interpretation of implementation-specific paths.
        (["ImplementationSpecific /foo a"], "/foobar", "a"),
    ],
)
def test_path_is_matched_according_to_its_type(paths, path, service):
    assert taken([ingress(*paths)], path) == service


def test_host_is_matched_before_the_path():
    held = [
        ingress("Prefix / any", name="any"),
        ingress("Prefix / wild", host="*.example.com", name="wild"),
        ingress("Prefix /a shop", host="shop.example.com", name="shop"),
    ]
    assert taken(held, "/a", "shop.example.com") == "shop"
    assert taken(held, "/b", "shop.example.com") is None
    assert taken(held, "/a", "x.example.com") == "wild"
    assert taken(held, "/a", "x.y.example.com") == "any"
    assert taken(held, "/a", "203.0.113.1") == "any"
    assert taken(held, "/a", "203.0.113.1", Host="SHOP.example.com:8080") == "shop"


def test_rewrite_turns_all_paths_of_a_host_into_regexes():
    held = [
        ingress("ImplementationSpecific /api(/|$)(.*) api", rewrite_target="/$2", name="api"),
        ingress("Exact /plain plain", name="plain"),
    ]
    made = rules.build_routes(held, {})
    route = routes.match_route(made, HttpRequest("GET", "", "/api/v1/x?y=1"))
    assert routes.get_upstream_path(route, "/api/v1/x?y=1") == "/v1/x?y=1"
    assert routes.get_upstream_path(route, "/api") == "/"
    # This applies even to Exact paths, as the ingress-nginx documentation warns.
    assert taken(held, "/plainly") == "plain"


def test_canary_gets_requests_by_weight_or_header():
    old = ingress("Prefix / old")
    new = ingress("Prefix / new", name="new", canary="true", canary_weight="20")
    (route,) = rules.build_routes([old, new], {})
    assert [(one.service, one.weight) for one in route.targets] == [("old", 80), ("new", 20)]
    header = ingress("Prefix / new", name="new", canary="true", canary_by_header="Beta")
    assert taken([old, header], "/") == "old"
    assert taken([old, header], "/", beta="always") == "new"


def test_webhook_rejects_a_duplicate_host_and_path():
    first, second = ingress("Prefix /a a"), ingress("Prefix /a b", name="second")
    text = 'host "_" and path "/a" is already defined in ingress default/web'
    assert rules.check_overlap(second, [first]) == text
    assert rules.check_overlap(first, [first]) == ""
    assert rules.check_overlap(ingress("Prefix /b b", name="second"), [first]) == ""
