"""The API server's own metrics."""

from __future__ import annotations

import re

from kubelab import Cluster
from tests.control_plane.apiserver.asking import DEFAULT, post, watch


def test_requests_objects_and_watches_are_counted(c: Cluster) -> None:
    def value(name: str, **labels: str) -> int:
        answer = c.request("GET", "/metrics")
        assert answer.headers["Content-Type"].startswith("text/plain; version=0.0.4")
        total = 0
        for line in answer.body.splitlines():
            found = re.fullmatch(r"(\w+)\{(.*)\} (\d+)", line)
            if found and found[1] == name:
                held = dict(re.findall(r'(\w+)="([^"]*)"', found[2]))
                if labels.items() <= held.items():
                    total += int(found[3])
        return total

    requests, path = "apiserver_request_total", f"{DEFAULT}/limitranges"
    body = {"metadata": {"name": "l"}, "spec": {"limits": []}}
    post(c, path, body)
    post(c, path, body, 409)
    post(c, f"{path}?dryRun=All", {**body, "metadata": {"name": "m"}})
    for code, dry, count in (("201", "", 1), ("409", "", 1), ("201", "All", 1), ("404", "", 0)):
        assert count == value(requests, resource="limitranges", verb="POST", code=code, dry_run=dry)
    assert value("apiserver_storage_objects", resource="limitranges") == 1
    before = value("apiserver_longrunning_requests", resource="podtemplates")
    stream = watch(c, f"{DEFAULT}/podtemplates", "0")
    assert value("apiserver_longrunning_requests", resource="podtemplates") == before + 1
    stream.cancel()
    c.settle()
    assert value("apiserver_longrunning_requests", resource="podtemplates") == before
