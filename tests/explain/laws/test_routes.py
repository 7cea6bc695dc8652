"""An ending names the one mistake in an Ingress, a Gateway or a route, and blames nothing else."""

import json
import random
import re
from functools import cache

import pytest

from kubelab.api.errors import ApiError
from tests.addons.ingress import scene
from tests.addons.ingress.scene import HOST, build_gateway, build_https_listener, build_object
from tests.support.endings import enter, read_ending
from tests.support.page import Page
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

JUNK = (
    "secret generic junk --type=kubernetes.io/tls --from-literal=tls.crt=x --from-literal=tls.key=y"
)
# Each mistake changes one choice. The words must be in the ending of the change.
SHARED = {
    "none": ({}, ""),
    "service": ({"service": "shopp"}, "Service shopp, which does not exist"),
    "port": ({"port": 81}, "has no port 81, only 80"),
    "secret": ({"secret": "rihgt"}, "Secret rihgt does not exist"),
    "junk": ({"secret": "junk"}, "Secret junk has no usable certificate"),
    "misplaced secret": ({"secret": "far"}, "in namespace default, only in other"),
}
MISTAKES = {
    "Ingress": {
        **SHARED,
        "class": ({"class": "ngnix"}, "IngressClass ngnix, and the cluster has IngressClass nginx"),
        "tls host": (
            {"tls host": "shop.example.org", "secret": "common"},
            "lists shop.example.org",
        ),
        "other host": ({"secret": "other"}, f"is for other.example.com, not {HOST}"),
        "expired": ({"secret": "expired"}, "Secret expired expired on"),
        "target port": ({"port": 5678}, ""),
    },
    "HTTPRoute": {
        **SHARED,
        "class": ({"class": "ngnix"}, "class is ngnix, but the cluster has only nginx"),
        "parent": ({"parent": {"name": "egde"}}, "Gateway egde, does not exist"),
        "listener": ({"parent": {"name": "edge", "sectionName": "web"}}, "has no listener web"),
        "listener port": ({"parent": {"name": "edge", "port": 8}}, "has no listener on port 8"),
        "hostname": ({"hostname": "*.example.org"}, f"listens for *.example.org, not {HOST}"),
        "target port": ({"port": 5678}, "has no port 5678, only 80"),
        "namespace": ({"namespace": "other"}, "exclude the namespace other"),
        "no grant": ({"backend namespace": "other"}, "ReferenceGrant in namespace other"),
        "other host": ({"secret": "other"}, ""),
        "expired": ({"secret": "expired"}, ""),
    },
}
# A Gateway accepts these certificates, so only a request shows the mistake.
IN_REQUEST = {"other host": f"is for other.example.com, not {HOST}", "expired": "expired on"}
# The request's ending has to name these mistakes too.
ALSO_IN_REQUEST = ("service", "port", "secret", "junk", "tls host", "no grant", "target port")
CASES = [(kind, name, seed) for seed in range(2) for kind in MISTAKES for name in MISTAKES[kind]]


@cache
def boot():
    c = scene.boot().fork()
    c.terminal(f"kubectl create {JUNK}", pause=0)
    c.terminal("kubectl create secret tls far -n other --cert=right.crt --key=right.key", pause=0)
    # The address exists before the story, as it does when a class edits its routes.
    c.apply(build_gateway({"name": "http", "port": 80, "protocol": "HTTP"}))
    c.settle()
    return c


def choose(dice):
    """Return the choices for a setup without a mistake."""
    return {
        "service": dice.choice(["shop", "api"]),
        "port": 80,
        "secret": dice.choice(["right", "common", "wildcard", "signed"]),
        "class": "nginx",
        "path": dice.choice(["/", "/api", "/v1/items"]),
        "tls host": HOST,
        "hostname": dice.choice([None, HOST, "*.example.com"]),
        "parent": {"name": "edge", **dice.choice([{}, {"sectionName": "https-443"}])},
        "namespace": "default",
        "backend namespace": None,
        "has other rule": dice.random() < 0.5,
    }


def omit_none(**fields):
    return {name: value for name, value in fields.items() if value is not None}


def list_rules(choices):
    other = [("/other", "shop", 80)] * choices["has other rule"]
    return [*other, (choices["path"], choices["service"], choices["port"])]


def build_ingress(choices):
    paths = [
        {
            "path": path,
            "pathType": "Prefix",
            "backend": {"service": {"name": name, "port": {"number": port}}},
        }
        for path, name, port in list_rules(choices)
    ]
    spec = {
        "ingressClassName": choices["class"],
        "tls": [{"hosts": [choices["tls host"]], "secretName": choices["secret"]}],
        "rules": [{"host": HOST, "http": {"paths": paths}}],
    }
    return [{**build_object("Ingress", "site", spec), "apiVersion": "networking.k8s.io/v1"}]


def build_route(choices):
    host = omit_none(hostname=choices["hostname"])
    listeners = [
        {"name": "http", "port": 80, "protocol": "HTTP", **host},
        build_https_listener(choices["secret"], **host),
    ]
    rules = [
        {
            "matches": [{"path": {"type": "PathPrefix", "value": path}}],
            "backendRefs": [
                omit_none(name=name, port=port, namespace=choices["backend namespace"])
            ],
        }
        for path, name, port in list_rules(choices)
    ]
    parents = [{**choices["parent"], "namespace": "default"}]
    spec = {"parentRefs": parents, "hostnames": [HOST], "rules": rules}
    route = build_object("HTTPRoute", "site", spec)
    route["metadata"]["namespace"] = choices["namespace"]
    return [build_gateway(*listeners, gateway_class=choices["class"]), route]


def apply(page, c, objects):
    """Apply objects in one command, and return the ending's label and text."""
    c.terminal(
        "true",
        files={"site.json": json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})},
        pause=0,
    )
    return tell(page, "kubectl apply -f site.json")


def tell(page, line):
    text = read_ending(enter(page, line))
    track = page.head["chapters"]
    return track["items"][track["at"]][0], text


@pytest.mark.parametrize(("kind", "mistake", "seed"), mark_others(CASES, "sweep", keep=1))
def test_an_ending_names_the_mistake(kind, mistake, seed):
    change, words = MISTAKES[kind][mistake]
    choices = choose(random.Random(f"{mistake}/{seed}")) | change
    c = boot().fork()
    page = Page(c.show())
    label, text = apply(page, c, (build_ingress if kind == "Ingress" else build_route)(choices))
    print("APPLY", label, text)
    assert words in text and (label == "Done") == (not words), text
    assert words or "cannot" not in text

    requested = IN_REQUEST.get(mistake, words)
    names = (
        ["ingress/site"]
        if kind == "Ingress"
        else [f"httproute/{choices['namespace']}/site", "gateway/edge"]
    )
    answers = [c.diagnose(name) for name in names]
    assert any(one.state != "Healthy" for one in answers) == bool(requested), answers
    if kind == "HTTPRoute" or mistake not in ("class", "service"):
        assert requested in "".join(one.text() for one in answers)

    service = ("ingress-nginx-controller", "ingress-nginx") if kind == "Ingress" else ()
    trusted = {"expired": "ca", "signed": "ca"}.get(choices["secret"], choices["secret"])
    trusted = trusted if trusted in scene.CERTIFICATES else "right"
    options = f"--cacert {trusted}.crt --resolve {HOST}:443:{scene.get_address(c, *service)}"
    label, text = tell(page, f"curl {options} https://{HOST}{choices['path']}")
    print("CURL", label, text)
    assert (label == "Failed") == bool(requested), text
    if mistake in (*IN_REQUEST, *ALSO_IN_REQUEST):
        assert requested in text


def test_a_write_to_a_secret_breaks_and_repairs_its_ingress():
    c = boot().fork()
    page = Page(c.show())
    tell(page, f"kubectl create ingress site --class=nginx --rule='{HOST}/*=shop:80,tls=right'")
    label, text = tell(page, "kubectl delete secret right")
    assert label != "Done" and "Secret right does not exist" in text
    label, text = tell(page, "kubectl delete secret common")
    own, _, standing = text.partition(" Also, ")
    assert (label, own) == ("Settled", "Secret common is deleted, and no pod changed.")
    assert "Secret right does not exist" in standing
    label, text = tell(page, "kubectl create secret tls right --cert=right.crt --key=right.key")
    assert label == "Done" and f"Ingress site sends {HOST}/ to port 80 of Service shop" in text


@pytest.mark.parametrize(
    ("kind", "spec", "field"),
    [
        ("HTTPRoute", {"parentRefs": ["edge"]}, "spec.parentRefs[0]"),
        ("HTTPRoute", {"hostnames": HOST}, "spec.hostnames"),
        ("HTTPRoute", {"rules": [{"backendRefs": {"name": "shop"}}]}, "backendRefs"),
        ("HTTPRoute", {"rules": [{"backendRefs": [{"port": 80}]}]}, "backendRefs[0].name"),
        ("HTTPRoute", {"rules": [{"matches": [{"path": "/api"}]}]}, "matches[0].path"),
        ("Gateway", {"gatewayClassName": "nginx"}, "spec.listeners"),
    ],
)
def test_a_shape_that_would_stop_the_controller_is_refused(kind, spec, field):
    with pytest.raises(ApiError, match=re.escape(field)):
        boot().fork().apply(build_object(kind, "bad", spec))
