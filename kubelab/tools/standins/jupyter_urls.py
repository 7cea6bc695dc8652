"""Where a learner's browser finds an app when kubelab runs on Binder or a JupyterHub.

In that browser, a loopback address means the learner's own computer. Commands still print it for
curl, and add a note with the address of the same port behind jupyter-server-proxy.
"""

from __future__ import annotations

from importlib.util import find_spec
from urllib.parse import urlsplit

from kubelab.tools.standins.tool import Session

PREFIX_VARIABLE, PUBLIC_URL_VARIABLE = "JUPYTERHUB_SERVICE_PREFIX", "JUPYTERHUB_PUBLIC_URL"
HUB_VARIABLES = (PREFIX_VARIABLE, PUBLIC_URL_VARIABLE)


def note_browser_urls(session: Session, *urls: str) -> None:
    """On a hub, say where the browser can open loopback URLs, and do not open them here."""
    env = session.invocation.env
    if not urls or not env.get(PREFIX_VARIABLE):
        return
    session.handoff = None
    base = (env.get(PUBLIC_URL_VARIABLE) or env[PREFIX_VARIABLE]).rstrip("/")
    advice = "" if "://" in base else " (put it after the host name in Jupyter's address)"
    for url in map(urlsplit, dict.fromkeys(urls)):
        if url.scheme == "https":
            session.note("Jupyter's proxy cannot reach an HTTPS port, so use curl in a terminal.")
        else:
            session.note(f"in your browser, open {base}/proxy/{url.port}{url.path or '/'}{advice}")
    if find_spec("jupyter_server_proxy") is None:
        session.note("this needs the package jupyter-server-proxy in Jupyter's environment.")
