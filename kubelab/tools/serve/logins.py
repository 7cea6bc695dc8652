"""The endpoint through which `kubelab ssh` keeps a shell open on a node.

A request opens a login (`node`), or names one (`id`) and sends it `keys`, a `reply`, `close` or
nothing. The response is a `LoginUpdate` with the login's `id`.
"""

from __future__ import annotations

import json
import secrets
from collections.abc import Callable

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import freeze
from kubelab.api.rest import Response
from kubelab.node.runtime.login import NodeLogin

PATH = "/kubelab/login"
# A client that was killed does not log out, so the least recently used login makes room.
MAX_LOGINS = 20
# The simulated time that one request may skip for a command, so that it ends at any speed.
MAX_SKIP_SECONDS = 5


class LoginEndpoint:
    """The open logins of a server. `get_cluster` returns the cluster that it currently serves."""

    def __init__(self, get_cluster: Callable[[], ClusterLike]) -> None:
        self.get_cluster = get_cluster
        self.logins: dict[str, NodeLogin] = {}

    def __call__(self, body: bytes) -> Response:
        cluster = self.get_cluster()
        try:
            with cluster.lock:
                return Response(200, body=freeze(self._handle(cluster, dict(json.loads(body)))))
        except (ValueError, TypeError, ConnectionError) as error:
            return Response(400, body=freeze({"kind": "Status", "message": str(error)}))

    def _handle(self, cluster: ClusterLike, fields: dict[str, object]) -> dict[str, object]:
        id_ = str(fields.get("id") or secrets.token_hex(8))
        login = self.logins.pop(id_, None)
        if login is None and "node" in fields:
            if len(self.logins) >= MAX_LOGINS:
                self.logins.pop(next(iter(self.logins))).close()
            login = NodeLogin(cluster, str(fields["node"]), tty=bool(fields.get("tty")))
        if login is None or login.cluster is not cluster:
            raise ConnectionError("the connection to the node was closed; log in again")
        if "keys" in fields:
            login.type(str(fields["keys"]))
        elif "reply" in fields:
            login.reply(None if fields["reply"] is None else str(fields["reply"]))
        if login.state.prompt is None and not login.state.runs_forever:
            answers = cluster.world.components["you"].answers
            cluster.history.run_until(lambda: login.token in answers, MAX_SKIP_SECONDS, ("you",))
        update = login.poll()
        if update.status is None and "close" not in fields:
            self.logins[id_] = login
        else:
            login.close()
        return {"id": id_, **update._asdict()}
