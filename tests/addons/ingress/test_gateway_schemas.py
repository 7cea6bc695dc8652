"""The Gateway API's CRDs accept what upstream's accept, and refuse the rest."""

import json
import re
from functools import cache

import pytest
import yaml

from kubelab import Cluster
from kubelab.addons.ingress.gateway import MANIFEST
from kubelab.api.errors import ApiError
from tests.addons.ingress.scene import build_object
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

SPECS = yaml.safe_load("""
GatewayClass:
  controllerName: example.com/gateway
  parametersRef: {group: "", kind: ConfigMap, name: settings}
Gateway:
  gatewayClassName: nginx
  addresses: [{type: IPAddress, value: "2001:db8::1"}]
  listeners:
  - name: https
    hostname: "*.example.com"
    port: 443
    protocol: HTTPS
    tls: {mode: Terminate, certificateRefs: [{name: shop, namespace: other}]}
    allowedRoutes: {namespaces: {from: Selector, selector: {matchLabels: {}}}}
HTTPRoute:
  parentRefs: [{name: edge, sectionName: https}]
  hostnames: [shop.example.com]
  rules:
  - matches: [{path: {type: PathPrefix, value: /api}, headers: [{name: beta, value: "1"}]}]
    filters:
    - {type: URLRewrite, urlRewrite: {path: {type: ReplacePrefixMatch, replacePrefixMatch: /}}}
    backendRefs: [{name: api, port: 80, weight: 3}]
    timeouts: {request: 10s, backendRequest: 2s}
ReferenceGrant:
  from: [{group: gateway.networking.k8s.io, kind: HTTPRoute, namespace: default}]
  to: [{group: "", kind: Service, name: api}]
""")
VERSIONS = [(kind, version) for kind in SPECS for version in ("v1", "v1beta1")]


@cache
def boot():
    c = Cluster(nodes=0, dns=False)
    c.apply(MANIFEST)
    c.run(6)
    return c


def build(kind, version, spec):
    return build_object(kind, "one", spec) | {"apiVersion": f"gateway.networking.k8s.io/{version}"}


def apply(c, obj):
    return c.terminal("kubectl apply -f one.json", files={"one.json": json.dumps(obj)}, pause=0)


def iter_misspellings(value, path):
    """Yield a copy for each field in which it is misspelled, with the wrong field's path."""
    if isinstance(value, list):
        for wrong, field in iter_misspellings(value[0], f"{path}[0]"):
            yield [wrong], field
    elif isinstance(value, dict):
        for key, inner in value.items():
            typo = key[:-1]
            yield {typo if one == key else one: value[one] for one in value}, f"{path}.{typo}"
            for wrong, field in iter_misspellings(inner, f"{path}.{key}"):
                yield value | {key: wrong}, field


@pytest.mark.parametrize(("kind", "version"), mark_others(VERSIONS, "sweep", keep=3))
def test_every_misspelled_field_is_refused_in_each_version(kind, version):
    c = boot().fork()
    for spec, field in iter_misspellings(SPECS[kind], "spec"):
        assert f'strict decoding error: unknown field "{field}"' in apply(
            c, build(kind, version, spec)
        )
    assert apply(c, build(kind, version, SPECS[kind])).strip().endswith("/one created")
    assert c.get(kind, "one")["apiVersion"] == "gateway.networking.k8s.io/v1"


@pytest.mark.parametrize(
    ("kind", "old", "new", "message"),
    [
        ("GatewayClass", "example.com/", "", "spec.controllerName in body should match"),
        ("Gateway", '"HTTPS"', '"HTTP"', "tls must not be specified for protocols"),
        ("Gateway", "Terminate", "Passthrough", "tls mode must be Terminate for protocol HTTPS"),
        ("Gateway", '"Selector"', '"all"', 'Unsupported value: "all"'),
        ("Gateway", "443", '"443"', "port in body must be of type integer"),
        ("Gateway", "2001:db8::1", "edge", "must validate one and only one schema"),
        ("HTTPRoute", '"PathPrefix"', '"Prefix"', 'Unsupported value: "Prefix"'),
        ("HTTPRoute", '"PathPrefix"', '"Exact"', "exactly one PathPrefix match must be specified"),
        ("HTTPRoute", '"/api"', '"api"', "value must be an absolute path"),
        ("HTTPRoute", '"port": 80, ', "", "Must have port for Service reference"),
        ("HTTPRoute", "URLRewrite", "RequestRedirect", "filter.requestRedirect must be specified"),
        ("HTTPRoute", "shop.example.com", "http://shop", "spec.hostnames[0] in body should match"),
        ("HTTPRoute", "10s", "1s", "backendRequest timeout cannot be longer"),
        ("HTTPRoute", '"parentRefs": [', '"parentRefs": [{"name": "edge"}, ', "sectionName must"),
        ("ReferenceGrant", '"group": "", ', "", "spec.to[0].group: Required value"),
    ],
)
def test_a_wrong_value_is_refused(kind, old, new, message):
    spec = json.loads(json.dumps(SPECS[kind]).replace(old, new))
    with pytest.raises(ApiError, match=re.escape(message)):
        boot().fork().apply(build(kind, "v1", spec))


def test_a_gateway_without_a_controller_has_the_default_status():
    c = boot().fork()
    c.apply(build("Gateway", "v1", SPECS["Gateway"]))
    assert c.kubectl("get gateway one --no-headers").split()[-2] == "Unknown"
    assert "has not reported on it" in c.diagnose("gateway/one").text()


def test_a_route_that_a_lenient_crd_has_stored_survives_the_schemas():
    c = Cluster(nodes=1)
    c.apply(MANIFEST)
    lenient = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    patch = [{"op": "replace", "path": "/spec/versions/0/schema", "value": lenient}]
    crd = "crd/httproutes.gateway.networking.k8s.io"
    c.kubectl(["patch", crd, "--type=json", "-p", json.dumps(patch)])
    c.settle()
    listeners = [{"name": "http", "port": 80, "protocol": "HTTP"}]
    c.apply(build_object("Gateway", "edge", {"gatewayClassName": "nginx", "listeners": listeners}))
    spec = {"parentRefs": [{"name": "edge"}], "rules": [{"backendRefs": [{"name": "api"}]}]}
    c.apply(build("HTTPRoute", "v1", spec))
    c.settle()
    assert "has no port number" in c.diagnose("httproute/one").text()
    c.apply(MANIFEST)
    c.settle()
    assert "has no port number" in c.diagnose("httproute/one").text()
    c.kubectl("label httproute one kept=yes")
