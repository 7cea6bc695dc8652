"""Saving and opening a cluster in the middle of a fault scenario changes nothing that lasts."""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryDirectory

from kubelab import Cluster
from kubelab.api.objects import name_of
from kubelab.node.runtime.filesystem import modes


def reopen(cluster):
    with TemporaryDirectory() as folder:
        cluster.save(Path(folder, "a.kubelab"))
        return Cluster.open(Path(folder, "a.kubelab"))


def describe_files(files):
    return {
        path: (text, modes.get_mode(text), modes.get_owner(text)) for path, text in files.items()
    }


def stored_state(cluster):
    """Describe etcd, the disks, the images and the containers, independently of `save`."""
    parts = dict(cluster.world.components.peek_items())
    stores = [part.store for name, part in parts.items() if name.startswith("etcd-")]
    state = dict(max(stores, key=lambda store: store.revision).latest)
    for name, part in parts.items():
        if name.startswith("runtime/"):
            state[name, "images"] = part.images.images
            state[name, "sandboxes"] = part.sandboxes
            for path, files in part.disk.volumes.items():
                state[name, path] = describe_files(files)
            for container in part.containers.values():
                state[container.id] = container.status
                if container.process and container.status.started_ns:
                    state[container.id, "files"] = describe_files(container.process.files.own)
                    state[container.id, "log"] = list(container.process.lines)
    return state


def list_stopped(cluster):
    parts = cluster.world.components.peek_items()
    return sorted(name for name, part in parts if part.stopped and not name.startswith("coredns"))


def answers(cluster):
    """Return how each web pod answers two clients, and the Service's rules on their nodes."""
    moment, results = cluster.moment(), {}
    nodes = [
        node for node in sorted(cluster.machines) if f"kernel/{node}" in cluster.world.components
    ]
    clients = moment.list("Pod", "default", {"app": "client"})
    for client in [pod for pod in clients if pod["spec"].get("nodeName") in nodes[:2]]:
        for pod in moment.list("Pod", "default", {"app": "web"})[:2]:
            if address := pod["status"].get("podIP"):
                with suppress(ValueError, TimeoutError):
                    response = cluster.fork().curl(name_of(client), f"http://{address}/")
                    results[name_of(client), address] = response.status
        with suppress(ValueError, TimeoutError):
            rules = cluster.fork().shell(client["spec"]["nodeName"], "iptables-save")
            results[name_of(client)] = sorted(row for row in rules.splitlines() if "DNAT" in row)
    return results


def check_round_trip(cluster, *, is_quiet):
    """Return the reopened cluster. If nothing was about to change, it must also behave the same."""
    opened = reopen(cluster)
    actual = stored_state(opened.fork(1))
    for key, value in stored_state(cluster).items():
        assert actual.get(key) == value, f"{key} differs: {actual.get(key)} instead of {value}"
    if is_quiet:
        assert list_stopped(opened) == list_stopped(cluster), "other components are stopped"
        expected, actual = answers(cluster), answers(opened)
        assert actual == expected, f"the apps answer {actual} instead of {expected}"
    return opened
