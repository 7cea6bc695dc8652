"""The Status that ends a stream, and the errors that clients see when a kubelet fails.

The wording depends on which component produced the error. For a command, containerd writes the
Status. With the v5 WebSocket protocol, the API server reads that Status and writes its own, so a
containerd error is wrapped in a second internal error. Before a stream starts, an error is a plain
HTTP response, unless the API server has already accepted the WebSocket.

Upstream: the kubelet's cri/streaming/remotecommand (exec.go, attach.go) and the API server's
util/proxy/streamtranslator.go.
"""

from __future__ import annotations

from typing import Any

from kubelab.api import errors
from kubelab.api.objects import EMPTY, Obj, freeze
from kubelab.api.rest import Response
from kubelab.control_plane.apiserver.handlers import decoding
from kubelab.control_plane.apiserver.handlers.pending import PendingRequest

PROTOCOL_V5 = "v5.channel.k8s.io"
PLAIN = Obj({"Content-Type": "text/plain; charset=utf-8"})
INTERNAL = "Internal error occurred: "


def uses_stream_translator(pending: PendingRequest) -> bool:
    """Check whether the client uses the v5 protocol, which the API server translates."""
    protocols = decoding.get_header(pending.request, "Sec-WebSocket-Protocol").split(",")
    return PROTOCOL_V5 in [word.strip() for word in protocols]


def build_exit_status(answer: Obj, command: tuple[str, ...], newest: bool) -> Obj:
    """Build the Status that ends an exec or attach stream."""
    if answer["code"] != 200:
        reason = str(answer.get("message", ""))
        if newest and not answer.get("own"):
            reason = INTERNAL + reason
        return freeze(  # type: ignore[no-any-return]
            {
                "metadata": {},
                "status": "Failure",
                "message": INTERNAL + reason,
                "reason": "InternalError",
                "details": {"causes": [{"message": reason}]},
                "code": 500,
            }
        )
    code = answer.get("exitCode")
    if not code:
        return freeze({"metadata": {}, "status": "Success"})  # type: ignore[no-any-return]
    message = f"error executing command [{' '.join(command)}], exit code {code}"
    if newest:
        message = f"command terminated with exit code {code}"
    return freeze(  # type: ignore[no-any-return]
        {
            "metadata": {},
            "status": "Failure",
            "message": f"command terminated with non-zero exit code: {message}",
            "reason": "NonZeroExitCode",
            "details": {"causes": [{"reason": "ExitCode", "message": str(code)}]},
        }
    )


def build_error_response(pending: PendingRequest, answer: Obj) -> Response:
    """Convert a kubelet's error to a response, for a stream that has not started."""
    text, code = str(answer.get("message", "")), answer["code"]
    subresource = pending.route.subresource
    if subresource == "proxy":
        return _error_to_response(
            errors.new_service_unavailable(f"error trying to reach service: {text}")
        )
    if subresource != "log":
        return Response(code, PLAIN, f"{text}\n")
    if code == 400:
        return _error_to_response(errors.bad_request(text))
    if code == 401:
        message = "the server has asked for the client to provide credentials"
        message = f"{message} ( pods/log {pending.route.name})"
        return _error_to_response(errors.new_status_error(401, message, "Unauthorized"))
    if code == 404:
        name = pending.route.name
        message = f"the server could not find the requested resource ( pods/log {name})"
        detail = {"name": name, "kind": "pods/log"}
        return _error_to_response(errors.new_status_error(404, message, "NotFound", detail))
    return _error_to_response(errors.internal_error(text))


def _error_to_response(error: errors.ApiError) -> Response:
    return Response(error.code, EMPTY, error.status)


def build_in_stream_error(answer: Obj) -> Obj:
    """Convert a kubelet's error for delivery over a WebSocket that is already open."""
    reason = f"unable to upgrade connection: {answer.get('message', '')}"
    return Obj(code=500, message=reason, own=True)


def build_unreachable_response(pending: PendingRequest, dial: str, path: str) -> Response:
    """Build the response for an unreachable kubelet. `path` is the URL that was requested."""
    if pending.route.subresource == "proxy":
        error = errors.new_service_unavailable(f"error trying to reach service: {dial}")
    elif pending.route.subresource == "log":
        error = errors.new_status_error(500, f'Get "{path}": {dial}')
    else:
        error = errors.new_status_error(500, f"error dialing backend: {dial}")
    return _error_to_response(error)


def iter_output(answer: Obj) -> Any:
    """Yield the channel and data of each output in a kubelet's reply, in order."""
    if "channel" in answer:
        yield answer["channel"], answer.get("data")
    for channel, field in ((1, "text"), (1, "stdout"), (2, "stderr")):
        if answer.get(field):
            yield channel, answer[field]
