"""nginx with `listen … ssl` presents the certificate of its files."""

import pytest

from kubelab import Cluster
from tests.addons.ingress import scene
from tests.addons.ingress.scene import HOST
from tests.explain.laws.attempts import read_ending

pytestmark = pytest.mark.slow

SECRETS = ("right", "other")


def use(certificate, key=None):
    key = key or certificate
    return f"ssl_certificate /{certificate}/tls.crt; ssl_certificate_key /{key}/tls.key;"


SITE = f"listen 443 ssl; root /usr/share/nginx/html; {use('right')}"


def serve(*servers, **fields):
    """Return a cluster with the pod and the Service `web`, and a curl that reaches them."""
    c = scene.boot().fork()
    text = "".join(f"server {{ {one} }}" for one in servers)
    c.kubectl(["create", "configmap", "conf", f"--from-literal=a.conf={text}"])
    volumes = [{"name": one, "secret": {"secretName": one}} for one in SECRETS]
    volumes.append({"name": "conf", "configMap": {"name": "conf"}})
    mounts = [{"name": one, "mountPath": f"/{one}"} for one in SECRETS]
    mounts.append({"name": "conf", "mountPath": "/etc/nginx/conf.d"})
    container = {"name": "web", "image": "nginx", "volumeMounts": mounts, **fields}
    metadata = {"name": "web", "labels": {"app": "web"}}
    spec = {"containers": [container], "volumes": volumes}
    c.apply({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})
    c.kubectl("expose pod web --port=443 --type=LoadBalancer")
    c.run(15)
    hosts = f"{scene.get_address(c, 'web')} {HOST} other.example.com web.test"
    c.terminal(f"echo {hosts} | sudo tee -a /etc/hosts")
    return c


def test_https_gets_the_page_and_plain_http_an_error(tmp_path):
    c = serve(
        SITE + "location /api/ { proxy_pass http://api/; } location /s { return 200 $scheme; }"
    )
    assert "kubelab:" not in c.kubectl("logs web")
    c.save(tmp_path / "c.kubelab")
    for cluster in (c, Cluster.open(tmp_path / "c.kubelab")):
        assert "Welcome to nginx" in cluster.terminal(f"curl -k https://{HOST}/")
    curl = f"curl -sS --cacert right.crt https://{HOST}"
    assert (c.terminal(f"{curl}/s").strip(), c.terminal(f"{curl}/api/")) == ("https", "api\n")
    assert f"Location: https://{HOST}/api/" in c.terminal(f"{curl}/api -I")
    assert "400 The plain HTTP request was sent to HTTPS port" in c.terminal(f"curl {HOST}:443")


def test_a_rejected_certificate_sends_no_request_and_is_explained():
    c = serve(SITE)
    output = c.terminal("curl --cacert right.crt https://web.test/")
    assert output.status == 60 and "no alternative certificate subject name" in output
    c.kubectl("run client --image=curlimages/curl -- sleep 9999")
    c.settle()
    assert "self-signed certificate" in c.curl("client", "https://web/").error
    assert "is self-signed" in str(read_ending(c))
    assert "GET /" not in c.kubectl("logs web")


def test_the_name_selects_the_certificate():
    named = f"listen 443; server_name other.example.com; return 200 other; {use('other')}"
    c = serve(SITE, named, f"listen 443 ssl; server_name {HOST}; return 200 shop;")
    assert c.terminal("curl -s --cacert other.crt https://other.example.com/").strip() == "other"
    assert c.terminal(f"curl -s --cacert right.crt https://{HOST}/").strip() == "shop"


@pytest.mark.parametrize(
    "servers",
    [
        ("listen 443 ssl;", SITE.replace("443 ssl", "443 ssl default_server")),
        (SITE, "listen 0.0.0.0:443 ssl;"),
    ],
)
def test_only_the_default_server_needs_a_certificate(servers):
    c = serve(*servers)
    assert c.terminal(f"curl -s --cacert right.crt https://{HOST}/").status == 0
    assert c.terminal(f"curl -s https://{HOST}/").status == 60


def test_an_empty_certificate_stops_nginx_unless_an_import_has_dropped_it(tmp_path):
    c = serve(SITE)
    dump = tmp_path / "dump.json"
    dump.write_text(c.kubectl("get nodes,pods,configmaps,secrets -o json"))
    imported = Cluster.from_dump(dump)
    imported.kubectl("logs web")
    imported.run(30)
    assert imported.kubectl("get pod web --no-headers").split()[1:4] == ["1/1", "Running", "0"]
    c.kubectl(["patch", "secret", "right", "-p", '{"data": {"tls.crt": ""}}'])
    c.run(120)
    assert "no start line" in c.terminal("kubectl exec web -- nginx -t")


def test_a_renewed_certificate_needs_a_reload():
    c = serve(SITE)
    secret = "secret tls right --cert=common.crt --key=common.key --dry-run=client -o yaml"
    c.terminal(f"kubectl create {secret} | kubectl apply -f -")
    c.run(120)
    curl = f"curl --cacert common.crt https://{HOST}/"
    assert c.terminal(curl).status == 60
    c.kubectl("exec web -- nginx -s reload")
    assert c.terminal(curl).status == 0


@pytest.mark.parametrize(
    ("directives", "error"),
    [
        ("", 'no "ssl_certificate" is defined for the "listen ... ssl" directive'),
        ("ssl_certificate /right/tls.crt;", 'no "ssl_certificate_key" is defined'),
        (use("right").replace("tls.crt", "cert.pem"), "No such file or directory"),
        (use("right").replace("tls.crt", "tls.key"), "no start line"),
        (use("right").replace("tls.key", "tls.crt"), "cannot load certificate key"),
        (use("right", "other"), "key values mismatch"),
    ],
)
def test_a_bad_pair_stops_nginx(directives, error):
    c = serve(f"listen 443 ssl; {directives}")
    assert error in c.kubectl("logs web")
    assert c.diagnose("web").state != "Healthy"


@pytest.mark.parametrize(
    ("port", "scheme", "cause"),
    [
        (443, "HTTPS", "is ready"),
        (80, "HTTP", "is ready"),
        (443, "HTTP", "the probe lacks scheme: HTTPS"),
        (80, "HTTPS", "port 80 serves plain HTTP"),
    ],
)
def test_a_probe_needs_the_port_s_scheme(port, scheme, cause):
    probe = {"httpGet": {"port": port, "scheme": scheme}}
    c = serve(SITE, "listen 80; return 301 https://$host/;", readinessProbe=probe)
    assert cause in c.diagnose("web").text()


@pytest.mark.parametrize(
    ("site", "protocol", "status"),
    [(SITE, "HTTPS", "200"), (SITE, "HTTP", "400"), ("listen 443;", "HTTPS", "502")],
)
def test_an_ingress_needs_the_backend_s_protocol(site, protocol, status):
    c = serve(site)
    option = f"--annotation=nginx.ingress.kubernetes.io/backend-protocol={protocol}"
    c.kubectl(f"create ingress site --class=nginx --rule=site.test/*=web:443 {option}")
    c.run(3)
    assert c.terminal("curl -I http://site.test/").split()[1] == status
