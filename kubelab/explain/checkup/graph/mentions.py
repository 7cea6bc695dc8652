"""Find the hosts that a workload's variables and the descriptions of its images name."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from kubelab.api.helpers.links.table import get_pod_path
from kubelab.api.objects import EMPTY, Obj, get, namespace_of
from kubelab.explain.health.problems import Problems
from kubelab.explain.past import find_object
from kubelab.explain.records.holds import find_subject
from kubelab.node.kubelet.pod.env import expand_variables
from kubelab.node.kubelet.volume.contents import decode_data
from kubelab.node.programs.logins import remove_login
from kubelab.node.runtime import images
from kubelab.node.runtime.custom_images.description import PLACEHOLDER
from kubelab.node.runtime.custom_images.image import CustomImage
from kubelab.node.runtime.custom_images.store import added_images, find_image
from kubelab.node.runtime.secret_values import is_given_away
from kubelab.sim.records.reasons import Subject

# A bare word is a host only in such a variable. `PGUSER=postgres` names no Service.
HOST_VARIABLE = re.compile(r".(HOST|HOSTNAME|ADDR|ADDRESS|URL|URI|ENDPOINT|DSN)$", re.IGNORECASE)
PEER_VARIABLE = re.compile(r"(SERVERS?|SERVICE|BROKERS?|HOSTS|BACKEND|UPSTREAM)$", re.IGNORECASE)
CREDENTIAL = re.compile(r"PASS|PWD|SECRET|TOKEN|KEY", re.IGNORECASE)
ADDRESS = re.compile(r"([a-z0-9][a-z0-9.-]{0,252})(?::(\d{1,5}))?(?:[/?,].*)?", re.IGNORECASE)
WEB_PORTS = {"http": 80, "https": 443}
MAX_VALUE_LENGTH = 2000


class Mention(NamedTuple):
    """A host, with the port if one is given, and the variable that has it.

    Only a host that `is_certain` may be drawn although no Service has that name. The others may be
    no host at all, or come from a Secret.
    """

    host: str
    port: int
    variable: str = ""
    is_certain: bool = False


def parse_address(text: str) -> tuple[str, int]:
    """Return the host and the port of a URL or of `HOST:PORT`, without any credentials."""
    scheme, _, rest = text.strip().partition("://") if "://" in text else ("", "", text.strip())
    match = ADDRESS.fullmatch(remove_login(rest))
    if match is None or match[1].isdigit():
        return "", 0
    return match[1].lower(), int(match[2] or WEB_PORTS.get(scheme, 0))


def iter_mentions(problems: Problems, workload: Obj) -> Iterator[Mention]:
    """Yield what a workload's containers name, beginning with the calls of their descriptions."""
    spec = get(workload, *get_pod_path(workload, "spec"), default=EMPTY)
    for container in (*(spec.get("initContainers") or ()), *(spec.get("containers") or ())):
        image = _find_image(problems, container)
        values, secret = _read_variables(problems, namespace_of(workload), container, image)
        for url in [] if _runs_command(container, image) else _list_urls(image):
            names = [one.strip().removeprefix("env.") for one in PLACEHOLDER.findall(url)]
            host, port = parse_address(_fill(url, values))
            own = (one for one in names if host and parse_address(values.get(one, ""))[0] == host)
            variable = next((one for one in own if _may_name_host(one, values[one])), "")
            yield Mention(host, port, variable, variable not in secret)
        for name, value in values.items():
            if _may_name_host(name, value):
                is_certain = name not in secret and bool(HOST_VARIABLE.search(name))
                yield Mention(*parse_address(value), name, is_certain)


def find_secret_variable(problems: Problems, client: Subject, host: str) -> str:
    """Return the variable whose value from a Secret would be given away by showing a host.

    The client is a pod or a workload.
    """
    obj = find_subject(problems.stored.moment, client) if "/" in client.key else None
    if obj is None:
        return ""
    spec = get(obj, *get_pod_path(obj, "spec"), default=EMPTY)
    for container in (*(spec.get("initContainers") or ()), *(spec.get("containers") or ())):
        values, secret = _read_variables(problems, namespace_of(obj), container, None)
        for name, value in values.items():
            if name in secret and is_given_away(value, host):
                return name
    return ""


def _may_name_host(name: str, value: str) -> bool:
    if len(value) > MAX_VALUE_LENGTH:
        return False
    if HOST_VARIABLE.search(name) or PEER_VARIABLE.search(name):
        return True
    return not CREDENTIAL.search(name) and bool(parse_address(value)[1] or "://" in value)


def _fill(url: str, values: dict[str, str]) -> str:
    return PLACEHOLDER.sub(lambda one: values.get(one[1].strip().removeprefix("env."), ""), url)


def _find_image(problems: Problems, container: Obj) -> CustomImage | None:
    try:
        reference = images.parse(str(container.get("image")))
    except images.InvalidName:
        return None
    return find_image(added_images(problems.cluster.world), reference)


def _runs_command(container: Obj, image: CustomImage | None) -> bool:
    """Check whether a container runs one of a description's other commands, and not its server."""
    line = " ".join(map(str, (*(container.get("command") or ()), *(container.get("args") or ()))))
    commands = image.description.commands if image and image.description else ()
    return any(one.matches(re.split(r"[\s;&|]+", line)) for one in commands)


def _list_urls(image: CustomImage | None) -> list[str]:
    description = image.description if image else None
    if description is None:
        return []
    # Another command's calls appear once it has made them.
    calls = [call for route in description.routes for call in route.calls]
    return [one.url for one in (*(own.call for own in description.calls), *calls)]


def _read_variables(
    problems: Problems, namespace: str, container: Obj, image: CustomImage | None
) -> tuple[dict[str, str], set[str]]:
    """Return the variables that a new container would get, and those that come from Secrets."""

    def read(kind: str, reference: Obj) -> dict[str, str]:
        obj = find_object(problems.stored.moment, kind, f"{namespace}/{reference.get('name')}")
        return dict(decode_data(obj) if obj and kind == "Secret" else get(obj, "data") or {})

    values, secret = dict(image.env if image else ()), set[str]()
    sources = (("ConfigMap", "configMap"), ("Secret", "secret"))
    for row in container.get("envFrom") or ():
        for kind, field in sources:
            data = read(kind, row[f"{field}Ref"]) if row.get(f"{field}Ref") else {}
            own = {f"{row.get('prefix') or ''}{key}": value for key, value in data.items()}
            values |= own
            secret.update(own if kind == "Secret" else ())
    for row in container.get("env") or ():
        name, text = row["name"], str(row.get("value") or "")
        values[name] = expand_variables(text, values)
        if any(f"$({one})" in text.rpartition("@")[2] for one in secret):
            secret.add(name)
        for kind, field in sources:
            if reference := get(row, "valueFrom", f"{field}KeyRef"):
                values[name] = read(kind, reference).get(reference.get("key"), "")
                secret.update([name] if kind == "Secret" else ())
    return values, secret
