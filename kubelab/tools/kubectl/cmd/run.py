"""kubectl run: create a single pod from an image.

Upstream: k8s.io/kubectl/pkg/cmd/run.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import freeze, labels_of
from kubelab.node.runtime import images
from kubelab.tools.kubectl.cmd import run_attach
from kubelab.tools.kubectl.cmd.create.create import create_object
from kubelab.tools.kubectl.cmd.expose import build_service
from kubelab.tools.kubectl.cmd.overrides import apply_overrides, parse_pairs
from kubelab.tools.kubectl.errors import build_usage_error, make_command_error
from kubelab.tools.kubectl.session import Session

RESTART_POLICIES = ("Always", "OnFailure", "Never")
PULL_POLICIES = ("Always", "IfNotPresent", "Never")


def _validate_flags(session: Session) -> None:
    """Validate the flags of `kubectl run`."""
    flags = session.flags
    image, restart = flags.get_string("image"), flags.get_string("restart", "Always")
    pull = flags.get_string("image-pull-policy")
    if not image:
        raise make_command_error("--image is required")
    try:
        images.parse(image)
    except images.InvalidName:
        raise make_command_error(
            f'invalid image name "{image}": invalid reference format'
        ) from None
    if flags.on("expose") and not flags.has("port"):
        raise make_command_error("--port must be set when exposing a service")
    if flags.has("port") and not flags.get_string("port").isdigit():
        raise make_command_error("--port must be a number")
    if restart not in RESTART_POLICIES:
        raise make_command_error(
            f"invalid restart policy: {restart}, valid values are: {', '.join(RESTART_POLICIES)}"
        )
    if pull and pull not in PULL_POLICIES:
        raise make_command_error(
            f"invalid image pull policy: {pull}, valid values are: {', '.join(PULL_POLICIES)}"
        )
    for text in filter(None, flags.get_string("labels").split(",")):
        if "=" not in text:
            raise make_command_error(f"unexpected label spec: {text}")
    for text in flags.get_list("annotations"):
        if "=" not in text:
            raise make_command_error(f"invalid annotations format: {text}")


def run(session: Session, args: list[str]) -> None:
    """Run `kubectl run`."""
    flags = session.flags
    flags.require("image")
    if not args:
        raise build_usage_error("run", "NAME is required for run")
    _validate_flags(session)
    attached = run_attach.should_attach(flags)
    name, command = args[0], [*args[1:], *(flags.rest or ())]
    container: dict[str, Any] = {"image": flags.get_string("image"), "name": name, "resources": {}}
    if flags.get_list("env"):
        container["env"] = [_parse_env(text) for text in flags.get_list("env")]
    if flags.has("port"):
        container["ports"] = [{"containerPort": flags.get_int("port")}]
    if flags.has("image-pull-policy"):
        container["imagePullPolicy"] = flags.get_string("image-pull-policy")
    if command:
        container["command" if flags.on("command") else "args"] = command
    if flags.on("privileged"):
        container["securityContext"] = {"privileged": True}
    container.update(run_attach.get_stdin_fields(flags))
    metadata: dict[str, Any] = {"name": name}
    metadata["labels"] = parse_pairs(flags.get_string("labels")) or {"run": name}
    if flags.get_list("annotations"):
        metadata["annotations"] = parse_pairs(",".join(flags.get_list("annotations")))
    restart = flags.get_string("restart", "Always")
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": metadata,
        "spec": {"containers": [container], "dnsPolicy": "ClusterFirst", "restartPolicy": restart},
        "status": {},
    }
    before = len(session.out)
    created = create_object(session, apply_overrides(session, pod), manager="kubectl-run")
    if attached:
        # When attached, print only the container's output and not the "created" message.
        del session.out[before:]
    if flags.on("expose"):
        port = flags.get_int("port")
        create_object(
            session, freeze(build_service(name, dict(labels_of(created)), [(port, "TCP")], {}))
        )
    if attached:
        run_attach.attach_or_print_log(session, created, restart)


def _parse_env(text: str) -> dict[str, str]:
    key, equals, value = text.partition("=")
    if not equals or not key:
        raise make_command_error(f"invalid env: {text}")
    return {"name": key, "value": value}
