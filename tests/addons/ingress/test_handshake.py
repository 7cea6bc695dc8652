"""A handshake checks the certificate, with the verdicts of the real curl, wget and openssl."""

import itertools
import re
import ssl
import subprocess
import threading
from contextlib import contextmanager
from datetime import UTC, datetime
from functools import cache
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest

from kubelab.network import tls
from tests.addons.ingress import scene
from tests.addons.ingress.scene import CERTIFICATES, HOST
from tests.conftest import program

pytestmark = pytest.mark.slow

PORTS = {name: 8400 + number for number, name in enumerate(CERTIFICATES)}
EXPIRED = ("expired", "old-issuer")
# The server's certificate, the file that the client trusts, the host, and curl's exit code.
CASES = [
    ("right", "right", HOST, 0),
    ("right", "right", "www.example.com", 0),
    ("right", "", HOST, 60),
    ("right", "ca", HOST, 60),
    ("right", "common", HOST, 60),
    ("right", "junk", HOST, 77),
    ("right", "missing", HOST, 77),
    ("common", "common", HOST, 0),
    ("other", "other", HOST, 60),
    ("other-common", "other-common", HOST, 60),
    ("wildcard", "wildcard", HOST, 0),
    ("wildcard", "wildcard", "example.com", 60),
    ("wildcard", "wildcard", f"eu.{HOST}", 60),
    ("signed", "ca", HOST, 0),
    ("signed", "signed", HOST, 0),
    ("signed", "right", HOST, 60),
    ("signed", "", HOST, 60),
    ("dropped", "ca", HOST, 60),
    ("extfile", "ca", HOST, 0),
    ("expired", "ca", HOST, 60),
    ("expired", "ca", "other.example.com", 60),
    ("expired", "right", HOST, 60),
    ("top-level", "top-level", "example.com", 60),
    ("right", "pasted", HOST, 0),
    ("client", "client", HOST, 60),
    ("both", "both", HOST, 0),
    ("chained", "ca", HOST, 0),
    ("copied", "ca", HOST, 0),
    ("section", "ca", HOST, 0),
    ("no-ca", "ca", HOST, 60),
    ("old-issuer", "ca", HOST, 60),
]


@cache
def serve_all():
    """Return a cluster whose Gateway presents each certificate on a port of its own."""
    c = scene.boot().fork()
    listeners = [scene.build_https_listener(name, port) for name, port in PORTS.items()]
    c.apply(scene.build_gateway(*listeners))
    rules = [{"backendRefs": [{"name": "shop", "port": 80}]}]
    spec = {"parentRefs": [{"name": "edge"}], "rules": rules}
    c.apply(scene.build_object("HTTPRoute", "site", spec))
    c.settle()
    return c


@pytest.fixture(scope="module")
def real_files(tmp_path_factory):
    """Return a folder in which the real openssl has run the terminal's commands."""
    program("openssl", "install OpenSSL 3")
    folder = tmp_path_factory.mktemp("certificates")
    # Elliptic curves save the time that real RSA keys take, and are a second kind to read.
    script = scene.SCRIPT.replace("rsa:2048", "ec -pkeyopt ec_paramgen_curve:P-256")
    usage = subprocess.run(["openssl", "x509", "-help"], capture_output=True, text=True)
    if "-copy_extensions" not in usage.stdout + usage.stderr:
        pytest.skip("this openssl is not OpenSSL 3")
    if "-not_after" in usage.stdout + usage.stderr:
        # These releases refuse a negative number of days.
        dates = "-not_before 20200101000000Z -not_after 20200102000000Z"
        script = script.replace("-days -1", dates)
    subprocess.run(["sh", "-ec", script], cwd=folder, capture_output=True, check=True)
    return folder


@contextmanager
def serve_on_loopback(folder, name):
    """Yield the port of a real HTTPS server, and the list of the requests that it receives."""
    requests = []

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            requests.append(self.path)
            self.send_response_only(200)
            self.send_header("Content-Length", "0")
            self.end_headers()

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / f"{name}.crt", folder / f"{name}.key")
    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        server.handle_error = lambda *_: None
        thread = threading.Thread(target=server.serve_forever, args=(0.005,))
        thread.start()
        try:
            yield server.server_address[1], requests
        finally:
            server.shutdown()
            thread.join()


def format_curl(trusted, host, port, address):
    trust = f"--cacert {trusted}.crt" if trusted else ""
    return f"curl -q -vsS --noproxy {host} {trust} --resolve {host}:{port}:{address} https://{host}:{port}/"


def summarize(output):
    """Return the error, the subject and the issuer, without what differs between releases."""
    rows = re.findall(r"^(?:curl: .*|\*  (?:subject|issuer): .*)", output, re.M)
    return [one.replace("host name", "hostname") for one in rows]


def count_requests(c):
    return c.kubectl("logs deployment/edge-nginx").count("GET /")


@pytest.mark.native
@pytest.mark.parametrize(("served", "trusted", "host", "code"), CASES)
def test_curl_gives_the_verdict_of_the_real_one(real_files, served, trusted, host, code):
    version = subprocess.check_output([program("curl", "install curl"), "-V"], text=True)
    if "OpenSSL/3" not in version:
        pytest.skip("this curl does not use OpenSSL 3")
    with serve_on_loopback(real_files, served) as (port, requests):
        line = format_curl(trusted, host, port, "127.0.0.1")
        real = subprocess.run(line.split(), cwd=real_files, capture_output=True, text=True)
    c = serve_all().fork()
    own = c.terminal(format_curl(trusted, host, PORTS[served], scene.get_address(c)), pause=0)
    assert own.status == real.returncode == code
    assert summarize(own) == summarize(real.stderr)
    assert count_requests(c) == len(requests) == (code == 0)


@pytest.mark.sweep
@pytest.mark.native
def test_files_of_the_real_openssl_get_the_same_verdicts(real_files):
    c = serve_all().fork()
    files = {path.name: path.read_text() for path in real_files.iterdir()}
    replace = (
        "kubectl delete secret {0}; kubectl create secret tls {0} --cert={0}.crt --key={0}.key"
    )
    c.terminal("\n".join(map(replace.format, CERTIFICATES)), files=files, pause=0)
    c.settle()
    # The real expiry date may be in the simulation's future.
    for served, trusted, host, code in (one for one in CASES if one[0] not in EXPIRED):
        own = c.terminal(format_curl(trusted, host, PORTS[served], scene.get_address(c)), pause=0)
        assert own.status == code, own
        assert ("start date is ignored" in own) == (code == 0)


@pytest.mark.native
@pytest.mark.parametrize("name", ["right", "signed", "dropped"])
def test_the_real_openssl_reads_the_same_fields(name):
    c = scene.boot().fork()
    line = "openssl x509 -noout -subject -issuer -dates -ext subjectAltName"
    text = c.terminal_session.read_file(f"{name}.crt")
    program("openssl", "install OpenSSL 3")
    real = subprocess.run(line.split(), input=text, capture_output=True, text=True).stdout
    own = c.terminal(f"cat {name}.crt | {line}")
    assert own.replace(" = ", "=") == real.replace(" = ", "=")


def test_wget_reports_each_fault_and_sends_no_request():
    c = serve_all().fork()
    c.terminal(f"echo {scene.get_address(c)} {HOST} | sudo tee -a /etc/hosts")

    def fetch(served, option=""):
        return c.terminal(f"wget -O- {option} https://{HOST}:{PORTS[served]}/")

    for served, trusted, message in [
        ("right", "ca", "doesn't have a known issuer"),
        ("other", "other", f"owner does not match hostname '{HOST}'"),
        ("expired", "ca", "has expired"),
        ("no-ca", "ca", "was not a CA"),
    ]:
        output = fetch(served, f"--ca-certificate={trusted}.crt")
        assert (output.status, message in output, count_requests(c)) == (5, True, 0), output
    assert fetch("signed", "--ca-certificate=ca.crt").status == 0
    assert fetch("other", "--no-check-certificate").status == 0


@pytest.mark.parametrize(
    ("secret", "logged"),
    [
        ("rigth", "local SSL certificate default/rigth was not found"),
        ("other", "x509: certificate is valid for other.example.com, not shop.example.com"),
    ],
)
def test_ingress_nginx_falls_back_to_its_fake_certificate(secret, logged):
    c = scene.boot().fork()
    c.kubectl(f"create ingress site --class=nginx --rule={HOST}/*=shop:80,tls={secret}")
    c.run(3)
    assert c.terminal(f"curl --cacert right.crt https://{HOST}/").status == 60
    assert "Controller Fake Certificate" in c.terminal(f"curl -kv https://{HOST}/")
    log = c.kubectl("logs -n ingress-nginx deployment/ingress-nginx-controller")
    assert logged in log and log.count("GET /") == 1
    assert "308" in c.terminal(f"curl -I http://{HOST}/")


def test_a_renewed_secret_is_used_and_a_redirect_keeps_the_options():
    c = scene.boot().fork()
    c.kubectl(f"create ingress site --class=nginx --rule={HOST}/*=shop:80,tls=other")
    c.run(3)
    secret = "secret tls other --cert=right.crt --key=right.key --dry-run=client -o yaml"
    c.terminal(f"kubectl create {secret} | kubectl apply -f -; sleep 2")
    address = scene.get_address(c, "ingress-nginx-controller", "ingress-nginx")
    resolve = f"--resolve {HOST}:80:{address} --resolve {HOST}:443:{address}"
    assert c.terminal(f"curl -sL --cacert right.crt {resolve} http://{HOST}/") == "shop\n"
    # The URL selects the certificate, and the Host header only the route.
    assert c.terminal(f"curl --cacert right.crt -H Host:{HOST} https://{address}/").status == 60


def test_a_pod_verifies_the_api_server_with_its_own_ca_file():
    c = scene.boot().fork()
    c.kubectl("run client --image=curlimages/curl -- sleep 9999")
    c.settle()
    curl = "kubectl exec client -- curl -sS https://kubernetes.default.svc/version"
    own = c.terminal(f"{curl} --cacert /var/run/secrets/kubernetes.io/serviceaccount/ca.crt")
    assert (own.status, "kubelab:" in own) == (0, False)
    size = len(c.trace)
    assert c.terminal(curl).status == 60
    assert all(one.detail.get("path") != "/version" for one in c.trace[size:])


def test_a_program_without_tls_sees_no_https_request():
    c = scene.boot().fork()
    c.kubectl("run files --image=python -- python -m http.server 80")
    c.kubectl("run client --image=curlimages/curl -- sleep 9999")
    c.settle()
    host = c.get("pod/files")["status"]["podIP"]
    assert "(35)" in c.curl("client", f"https://{host}:80/").error
    assert "GET" not in c.kubectl("logs files")
    assert c.curl("client", f"http://{host}/").status == 200
    assert "GET" in c.kubectl("logs files")


def test_a_damaged_pair_is_refused():
    c = scene.boot().fork()
    create = "kubectl create secret tls bad --cert={} --key={}"
    assert "does not match public key" in c.terminal(create.format("right.crt", "other.key"))
    assert "may have been switched" in c.terminal(create.format("right.key", "right.crt"))
    c.terminal("head -5 right.crt > cut.crt; tail -1 right.crt >> cut.crt")
    assert c.terminal(format_curl("cut", HOST, 443, "203.0.113.1")).status == 77


@pytest.mark.parametrize("ending", [" ", "\t", " \r"])
def test_a_pasted_pair_is_served_and_trusted(ending):
    c = scene.boot().fork()
    files = {
        f"copy.{kind}": c.terminal_session.read_file(f"right.{kind}").replace("\n", f"{ending}\n")
        for kind in ("crt", "key")
    }
    c.terminal("kubectl create secret tls copy --cert=copy.crt --key=copy.key", files=files)
    c.kubectl(f"create ingress site --class=nginx --rule={HOST}/*=shop:80,tls=copy")
    c.run(3)
    for name in ("copy", "right"):
        assert c.terminal(f"curl -s --cacert {name}.crt https://{HOST}/") == "shop\n"


AUTHORITY = "basicConstraints=CA:TRUE"
# The extensions of a root, of an intermediate CA and of a server. The first of each is valid.
EXTENSIONS = (
    [
        *(
            AUTHORITY,
            "",
            "keyUsage=keyCertSign",
            "basicConstraints=CA:FALSE",
            "subjectAltName=DNS:root",
        ),
        *(f"{AUTHORITY},pathlen:0", f"{AUTHORITY},pathlen:1"),
    ],
    [
        *(AUTHORITY, "", "keyUsage=keyCertSign", "basicConstraints=CA:FALSE,pathlen:3"),
        *(f"{AUTHORITY}\nkeyUsage=cRLSign", f"{AUTHORITY}\nextendedKeyUsage=clientAuth"),
    ],
    [
        *("", "extendedKeyUsage=codeSigning", "extendedKeyUsage=anyExtendedKeyUsage"),
        *("keyUsage=keyCertSign", "keyUsage=keyAgreement", "extendedKeyUsage=serverAuth"),
    ],
)


@pytest.mark.sweep
@pytest.mark.native
def test_a_chain_gets_the_verdict_of_openssl_verify(real_files, tmp_path):
    def run(line):
        return subprocess.run(
            ["openssl", *line.split()], cwd=tmp_path, capture_output=True, text=True
        )

    def sign(depth, extensions):
        (tmp_path / "ext").write_text(extensions)
        signer = f"-CA {depth - 1}.crt -CAkey {depth - 1}.key" if depth else "-signkey 0.key"
        options = f"{signer} {'-extfile ext' * bool(extensions)} -out {depth}.crt"
        run(f"x509 -req -in {depth}.csr {options}").check_returncode()
        return (tmp_path / f"{depth}.crt").read_text()

    for n in range(3):
        key = f"-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout {n}.key"
        run(f"req -new {key} -subj /CN={n} -out {n}.csr").check_returncode()
    seen = set()
    for depth, options in enumerate(EXTENSIONS):
        for option in options:
            chosen = [option if n == depth else one[0] for n, one in enumerate(EXTENSIONS)]
            root, middle, leaf = itertools.starmap(sign, enumerate(chosen))
            real = run("verify -purpose sslserver -CAfile 0.crt -untrusted 1.crt 2.crt")
            number = int(re.search(r"error (\d+)", real.stderr)[1]) if real.returncode else 0
            fault = tls.check_chain(leaf + middle, root, datetime(2020, 1, 1, tzinfo=UTC))
            assert (tls.VERIFY_ERRORS[fault][1] if fault else 0) == number, chosen
            seen.add(number)
    assert seen == {0, 25, 26, 79}
