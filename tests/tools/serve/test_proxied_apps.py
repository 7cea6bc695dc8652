"""An app behind jupyter-server-proxy works, but has no access to Jupyter."""

import os
import shutil
import socket
import subprocess
import sys
import time
from contextlib import contextmanager, suppress

import pytest

from kubelab import Cluster
from kubelab.cli.background import served
from kubelab.network import httpwire, jupyter_proxy
from kubelab.network.payloads import HttpRequest, HttpResponse
from kubelab.tools.kubeconfig.registry import Record
from kubelab.tools.serve import proxied_pages
from tests.tools.serve.test_background import fetch
from tests.views.browser.lab import FLAGS

pytestmark = pytest.mark.slow

TOKEN = "jupyter-secret"
PROXY = (("X-ProxyContextPath", "/user/ada/proxy/30080"),)
CREDENTIALS = (
    ("Authorization", f"token {TOKEN}"),
    ("Cookie", f"_xsrf={TOKEN}; sso={TOKEN}; kubelab-app-cart=1"),
    ("Referer", f"https://hub.invalid/lab?token={TOKEN}"),
    ("X-XSRFToken", TOKEN),
    ("X-Forwarded-Access-Token", TOKEN),
)
APP = """
from flask import Flask, Response, redirect, request
app = Flask(__name__)

@app.before_request
def log():
    print(request.method, request.full_path, list(request.headers), flush=True)

@app.get("/")
def index():
    return '''<link rel=stylesheet href="/style"><h1>Hello, %s</h1><p></p>
    <form method=post action="/sign?end=!"><input name=guest><button>Sign</button></form>
    <a href="/style">Style</a><script src="script"></script>''' % request.cookies.get("guest")

@app.get("/style")
def style():
    return Response("h1 { color: rgb(0, 128, 0) }", mimetype="text/css")

@app.get("/script")
def script():
    code = "document.querySelector('p').innerText = [origin, location, document.referrer]"
    return Response(code, mimetype="text/javascript")

@app.post("/sign")
def sign():
    response = redirect("/")
    response.set_cookie("guest", request.form["guest"] + request.args["end"])
    return response

app.run(host="0.0.0.0", port=80)
"""


@pytest.mark.parametrize(
    ("host", "prefix", "headers"),
    [
        ("localhost", "", PROXY),
        ("localhost", "/user/ada/proxy/absolute/30080", ()),
        ("localhost", "", (("Upgrade", "websocket"),)),
        ("hub.invalid", "", ()),
    ],
)
def test_no_way_through_the_proxy_passes_credentials(host, prefix, headers):
    path = f"{prefix}/a?%74oken={TOKEN}&q=1&_xsrf={TOKEN}"
    seen = []
    proxied_pages.relay(HttpRequest("GET", host, path, (*headers, *CREDENTIALS)), seen.append)
    assert seen == [HttpRequest("GET", host, "/a?q=1", (("Cookie", "cart=1"),))]


def test_a_direct_request_loses_only_the_cookies_of_a_local_jupyter():
    login = ("Authorization", "Bearer mine")
    request = HttpRequest("GET", "localhost", "/?token=a", (login, ("Cookie", "username-x=1; b=2")))
    echo = proxied_pages.relay(request, lambda seen: seen)
    assert echo == request._replace(headers=(login, ("Cookie", "b=2")))


@pytest.mark.parametrize(
    "reply",
    [
        HttpResponse(404, "", (("Content-Security-Policy", "sandbox allow-same-origin"),)),
        HttpResponse(200, "", (("Server", "a\r\n\r\nb"), ("Clear-Site-Data", '"*"'))),
        HttpResponse(200, "", (("Set-Cookie", "_xsrf=1; Path=/"),)),
        HttpResponse(100, "HTTP/1.1 200 OK\r\n\r\n"),
        "HTTP/1.1 200 OK\nContent-Type: text/html\n\n<![x]><img src='//['>",
        b"+PONG\r\n",
    ],
)
def test_every_reply_is_sandboxed(reply):
    confined = proxied_pages.relay(HttpRequest(headers=PROXY), lambda _: reply)
    head = httpwire.serialize_reply(confined).decode().partition("\r\n\r\n")[0]
    policy = [line for line in head.splitlines() if line.startswith("Content-Security")][-1]
    assert ": sandbox " in policy and "allow-same-origin" not in policy
    assert confined.status >= 200
    assert "Clear-Site-Data" not in head and "Set-Cookie: _xsrf" not in head


def test_a_link_without_the_key_cannot_post():
    seen = []
    proxied_pages.relay(HttpRequest(path="/?kubelab-post=0&a=1", headers=PROXY), seen.append)
    assert [request.method for request in seen] == ["GET"]


@contextmanager
def running(*command, **options):
    with subprocess.Popen(command, text=True, **options) as process:
        try:
            yield process
        finally:
            process.kill()


@pytest.fixture
def jupyter(tmp_path):
    """The base URL of a Jupyter server with the proxy."""
    pytest.importorskip("simpervisor", reason="no proxy: pip install jupyter-server-proxy")
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    options = ["--allow-root", "--ip=127.0.0.1", f"--port={port}", "--ServerApp.base_url=/user/ada"]
    env = {**os.environ, "HOME": str(tmp_path), "JUPYTER_TOKEN": TOKEN}
    url = f"http://127.0.0.1:{port}/user/ada"
    with running(sys.executable, "-m", "jupyter_server", *options, env=env, cwd=tmp_path) as server:
        deadline = time.monotonic() + 180
        while server.poll() is None and time.monotonic() < deadline:
            with suppress(OSError):
                fetch(f"{url}/api")
                break
            time.sleep(0.1)
        yield url


@pytest.mark.sweep
@pytest.mark.browser
@pytest.mark.skipif(not shutil.which("kubectl"), reason="needs kubectl")
def test_an_app_works_in_a_browser_behind_the_real_proxy(jupyter, chromium, tmp_path, monkeypatch):
    from playwright.sync_api import sync_playwright

    folder = tmp_path / "app"
    folder.mkdir()
    monkeypatch.chdir(folder)
    monkeypatch.setenv("KUBECACHEDIR", str(tmp_path / "cache"))
    (folder / "app.py").write_text(APP)
    (folder / "Dockerfile").write_text(
        'FROM python:3.12\nRUN pip install flask\nCOPY app.py /\nCMD ["python", "/app.py"]\n'
    )
    c = Cluster(1, dns=False)
    c.build_image("app:1")
    c.kubectl("run app --image=app:1 --port=80 --expose")
    with c.serve() as server, sync_playwright() as play:
        hub = {"JUPYTERHUB_SERVICE_PREFIX": "/user/ada/", "JUPYTERHUB_PUBLIC_URL": f"{jupyter}/"}
        result = served.run_minikube(Record(server.endpoint), "service", ["app"], hub)
        url = result.stderr.split()[-1]
        page = play.chromium.launch(executable_path=chromium, args=FLAGS).new_page()
        page.set_default_timeout(120_000)
        page.goto(f"{url}?token={TOKEN}", referer=f"{jupyter}/lab?token={TOKEN}")
        assert page.inner_text("p") == f"null,{url},"
        assert page.eval_on_selector("h1", "h => getComputedStyle(h).color") == "rgb(0, 128, 0)"
        # Chromium treats a cookie like this once it is two minutes old.
        cookies = [{**cookie, "sameSite": "Lax"} for cookie in page.context.cookies()]
        page.context.add_cookies(cookies)
        page.fill("input[name=guest]", "Zoë")
        page.click("button")
        page.wait_for_selector("text=Hello, Zoë!")
        page.click("a")
        page.wait_for_url(f"{url}style")

        with running("kubectl", "port-forward", "app", ":80", stdout=subprocess.PIPE) as kubectl:
            port = kubectl.stdout.readline().split()[2].rpartition(":")[2]
            for other in (f"{jupyter}/proxy/{port}/", url.replace("/proxy/", "/proxy/absolute/")):
                response = page.goto(other)
                assert page.inner_text("h1").startswith("Hello")
                assert response.headers["content-security-policy"] == jupyter_proxy.SANDBOX[1]
                assert fetch(other, headers=dict(CREDENTIALS))[0] == 200
    log = str(c.kubectl("logs app"))
    assert "POST /sign" in log and cookies
    assert [text for text in (TOKEN, *(one["name"] for one in cookies)) if text in log] == []
