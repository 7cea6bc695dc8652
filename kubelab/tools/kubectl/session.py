"""The state of one kubectl invocation: its flags, its cluster and its output.

The cluster is any object with `request(method, path, body, headers)`: an in-process `Cluster` or a
remote server (`remote.py`). The only difference is that waiting advances virtual time in the former
and uses watches in the latter. An error for one object does not stop the command. Errors are
collected and determine the exit code.

Upstream: k8s.io/cli-runtime/pkg/genericclioptions and pkg/resource.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from typing import Any
from urllib.parse import quote_plus

from kubelab.api.client.user import COMMAND_HEADER, DRAIN_COMMAND, IGNORED_HEADER, REFUSAL_HEADER
from kubelab.api.errors import ApiError
from kubelab.api.formats.durations import parse_go_seconds
from kubelab.api.kinds import Kind
from kubelab.api.objects import Obj, with_
from kubelab.api.release import CURRENT, KUBECTL_BUILD
from kubelab.api.stand_in_warning import WarningPrinter
from kubelab.explain.sentences import shorten_message
from kubelab.sim.kernel import SECOND
from kubelab.tools.kubectl.console import Console
from kubelab.tools.kubectl.errors import (
    CommandError,
    format_server_error,
    make_command_error,
    terminate_line,
)
from kubelab.tools.kubectl.flags import FALSE, TRUE, Flags
from kubelab.tools.kubectl.paths import build_resource_path
from kubelab.tools.kubectl.python_client import PythonClient
from kubelab.tools.kubectl.request_log import RequestLog

AGENT = f"kubectl/{CURRENT.version} (linux/amd64) kubernetes/{KUBECTL_BUILD['gitCommit'][:7]}"
UNIX = datetime(1970, 1, 1, tzinfo=UTC)
CAUSE = "kubernetes.io/change-cause"
# The value of a bare `--dry-run`, and the deprecated values of the flag.
BARE = "unchanged"
DEPRECATED_DRY_RUN_VALUES = (BARE, *TRUE, *FALSE)
INSTEAD = "can be replaced with --dry-run="
# The reason and message for a plain-text error response, by status code.
STATUS_MESSAGES = {
    401: ("Unauthorized", ""),
    404: ("NotFound", "the server could not find the requested resource"),
    503: ("ServiceUnavailable", "the server is currently unable to handle the request"),
}
FOREVER_SECONDS = 7 * 24 * 3600.0
# The default timeout in a simulated cluster, where no other user can act in the meantime. It is
# longer than a Deployment's default progress deadline.
MAX_SIMULATED_WAIT_SECONDS = 660.0


class Session:
    """The flags, cluster connection and output of a running command."""

    def __init__(self, cluster: Any, flags: Flags, stdin: str = "", namespace: str = "") -> None:
        self.cluster = cluster
        # The connection, which adds the user's identity to every request (see `identity.py`).
        is_in_process = hasattr(cluster, "moment")
        self.server = PythonClient(cluster, flags, self.warn) if is_in_process else cluster
        self.flags = flags
        self.stdin = stdin
        self.out: list[str] = []
        self.err: list[str] = []
        self.warnings = WarningPrinter(lambda line: self.err.append(line))
        self.failed = 0
        self.complaints = 0
        # Manifest errors, which are reported after the valid objects have been processed.
        self.later: list[CommandError] = []
        self.refusal = ""
        self._ignored: tuple[int, ...] = ()
        # Alternative wording to use if there are multiple errors, by index in `err`.
        self.among: dict[int, str] = {}
        self.documents = 0
        # Whether `describe` has left out events that it would show for a single object.
        self.has_omitted_events = False
        self.namespace = (
            flags.get_string("namespace", namespace)
            or (self.server.imposed_namespace if is_in_process else "")
            or str(self._get_context().get("namespace") or "")
            or "default"
        )
        self.found: dict[str, Kind | None] = {}
        validate = flags.get_string("validate", "strict")
        if validate not in ("strict", "warn", "ignore", *TRUE, *FALSE):
            raise make_command_error(
                f'invalid - validate option "{validate}"; must be one of: strict (or true), '
                "warn, ignore (or false)"
            )
        if flags.get_string("dry-run") in DEPRECATED_DRY_RUN_VALUES:
            self._translate_deprecated_dry_run()
        self.request_log = RequestLog(self.server, flags.get_int("v"), self.warn)
        self.console: Console | None = getattr(cluster, "console", None)
        if self.console is not None:
            self.console.attach(self)

    def _get_context(self) -> dict[str, str]:
        """Return the current context (see `cmd/config.py`)."""
        # `kustomize` needs no server.
        kubeconfig = getattr(self.server, "kubeconfig", None) or {}
        name = self.flags.get_string("context") or kubeconfig.get("current-context")
        rows = [row for row in kubeconfig.get("contexts") or () if row["name"] == name]
        return (rows[0].get("context") or {}) if rows else {}

    @property
    def is_restricted(self) -> bool:
        """Whether the user may lack a permission. If not, no request is needed to find out."""
        return bool(getattr(self.server, "is_restricted", True))

    @property
    def files(self) -> bool:
        """Whether the objects are specified with `-f` or `-k`."""
        return self.flags.has("filename") or self.flags.has("kustomize")

    # Printing.

    def print(self, text: str = "") -> None:
        """Print a line on stdout."""
        self.out.append(text + "\n")

    def flush(self) -> None:
        """Write out the output so far, if the cluster supports streaming it (`remote.py`)."""
        write = getattr(self.cluster, "write_out", None)
        if write is not None:
            write("".join(self.out))
            self.out.clear()

    def warn(self, text: str) -> None:
        """Print a line on stderr without failing the command."""
        self.err.append(text + "\n")

    def log(self, place: str, text: str) -> None:
        """Print a warning on stderr in klog format."""
        self.warn(f"{self.cluster.now:W%m%d %H:%M:%S.%f}       1 {place}] {text}")

    def _translate_deprecated_dry_run(self) -> None:
        """Translate a deprecated boolean `--dry-run` value and warn about it."""
        given = self.flags.get_string("dry-run")
        way = "none" if given in FALSE else "client"
        self.flags.values["dry-run"] = way
        if given == BARE:
            self.log("helpers.go:714", f"--dry-run is deprecated and {INSTEAD}{way}.")
        else:
            place = "helpers.go:731" if given in FALSE else "helpers.go:728"
            warning = f"--dry-run={given} is deprecated (boolean value) and {INSTEAD}{way}."
            self.log(place, warning)

    def note_refusal(self, error: ApiError | CommandError) -> None:
        """Keep the first error for a manifest, so that the command's later writes record it."""
        text = error.status.get("message") if isinstance(error, ApiError) else error.text
        self.refusal = self.refusal or str(text or "").partition("\n")[0].removeprefix("error: ")

    def record_failure(self, error: ApiError | CommandError, doing: str = "") -> None:
        """Record a failure without stopping the command."""
        text = format_server_error(error, doing) if isinstance(error, ApiError) else error.text
        if text:
            if isinstance(error, ApiError) and error.reason == "Invalid":
                message = str(error.status.get("message", ""))
                message = f"{doing}: {message}" if doing else message
                self.among[len(self.err)] = f"Error from server (Invalid): {message}\n"
            elif isinstance(error, CommandError) and self.flags.command == "wait":
                self.among[len(self.err)] = terminate_line(text.removeprefix("error: "))
            self.err.append(terminate_line(text))
        self.complaints += 1
        self.failed = max(self.failed, error.code if isinstance(error, CommandError) else 1)

    def defer_error(self, error: CommandError) -> None:
        """Record a manifest error to report at the end."""
        self.later.append(error)
        self.failed = 1

    def print_deferred_errors(self) -> None:
        """Print the postponed errors. If there are several, they lose their "error:" prefix."""
        self.warnings.flush()
        alone = self.complaints + len(self.later) == 1
        for at, text in self.among.items() if not alone else ():
            self.err[at] = text
        for error in self.later:
            self.err.append(
                terminate_line(error.text if alone else error.text.removeprefix("error: "))
            )

    # Requests.

    @contextmanager
    def ignoring(self, *codes: int) -> Iterator[None]:
        """Mark the requests of a block, for which some status codes will not fail the command."""
        earlier, self._ignored = self._ignored, codes
        try:
            yield
        finally:
            self._ignored = earlier

    def call(self, method: str, path: str, body: Any = None, headers: Any = None) -> Any:
        """Send a request, print any warnings and return the body. Raises ApiError on failure."""
        sent = {"User-Agent": AGENT, "Accept": "application/json", **dict(headers or {})}
        if self.flags.command == "drain":
            sent[COMMAND_HEADER] = DRAIN_COMMAND
        if self.refusal and method != "GET":
            sent[REFUSAL_HEADER] = quote_plus(shorten_message(self.refusal), errors="replace")
        if self._ignored:
            sent[IGNORED_HEADER] = ",".join(map(str, self._ignored))
        if self.flags.on("record") and method != "GET" and "/scale?" not in path:
            body = self.with_change_cause(body)
        response = self.request_log.send(method, path, body, sent)
        self.warnings.read_header(str(response.headers.get("Warning") or ""))
        if self.flags.on("stdin") or self.flags.on("attach"):
            # The user is about to talk to the container.
            self.warnings.flush()
        if not response.ok:
            raise ApiError(_extract_error_status(response))
        return response.body

    def with_change_cause(self, body: Any) -> Any:
        """Return a request body with this command in its change-cause annotation."""
        if not isinstance(body, (dict, bytes)):
            return body
        whole = json.loads(body) if isinstance(body, bytes) else body
        if not isinstance(whole, dict):
            return body
        noted = with_(Obj(whole), ("metadata", "annotations", CAUSE), self.flags.line)
        return json.dumps(noted).encode() if isinstance(body, bytes) else noted

    def get(self, kind: Kind, namespace: str, name: str, subresource: str = "") -> Obj:
        """Fetch an object. Raises ApiError, which names the namespace if that is missing too."""
        try:
            body: Obj = self.call("GET", build_resource_path(kind, namespace, name, subresource))
        except ApiError as error:
            raise self.explain_why_missing(error, namespace) from None
        return body

    def explain_why_missing(self, error: ApiError, namespace: str) -> ApiError:
        """Return the namespace's NotFound error if it is missing, or else the original error."""
        if error.code == 404 and namespace not in ("", "default"):
            try:
                with self.ignoring(403):
                    self.call("GET", f"/api/v1/namespaces/{namespace}")
            except ApiError as deeper:
                return deeper if deeper.code == 404 else error
        return error

    def find(self, kind: Kind, namespace: str, name: str) -> Obj | None:
        """Fetch an object, or return None if it does not exist."""
        try:
            return self.get(kind, namespace, name)
        except ApiError as error:
            if error.code == 404:
                return None
            raise

    def list(self, kind: Kind, namespace: str = "", labels: str = "", fields: str = "") -> Any:
        """List the objects of a kind, adding apiVersion and kind to each."""
        query = []
        if labels:
            query.append(f"labelSelector={quote(labels)}")
        if fields:
            query.append(f"fieldSelector={quote(fields)}")
        path = build_resource_path(kind, namespace)
        body = self.call("GET", f"{path}?{'&'.join(query)}" if query else path)
        head = {"apiVersion": kind.api_version, "kind": kind.kind}
        return [Obj({**head, **item}) for item in body["items"]]

    # Time.

    @property
    def now_ns(self) -> int:
        """The cluster's current time in nanoseconds."""
        delta: timedelta = self.cluster.now - UNIX
        return (delta.days * 86400 + delta.seconds) * SECOND + delta.microseconds * 1000

    def parse_timeout(self, timeout: str) -> float:
        """Convert a `--timeout` value to seconds. Zero means the longest supported wait."""
        forever = MAX_SIMULATED_WAIT_SECONDS if hasattr(self.cluster, "moment") else FOREVER_SECONDS
        return parse_go_seconds(timeout or "0") or forever

    def check_informer(self, kind: Kind, namespace: str, name: str) -> None:
        """Raise ApiError unless the user may follow an object, as the real kubectl's waits do.

        Its informer needs `list`. Without `watch`, it keeps listing.
        """
        if self.is_restricted:
            self.list(kind, namespace, fields=f"metadata.name={name}")

    def wait(
        self,
        kind: Kind,
        namespace: str,
        name: str,
        holds: Callable[[Obj | None], bool],
        timeout_seconds: float,
    ) -> bool:
        """Wait until a predicate is true for an object, which is None if it does not exist."""
        if self.console is not None:
            return self.console.wait(kind, namespace, name, holds, timeout_seconds)
        if not hasattr(self.cluster, "moment"):
            path = build_resource_path(kind, namespace, name)
            return bool(self.cluster.wait_for(path, holds, timeout_seconds))
        seen: list[Any] = [-1, False]

        def check_condition(cluster: Any) -> bool:
            moment = cluster.moment()
            if moment.revision != seen[0]:
                obj = moment.find(kind, name, namespace if kind.namespaced else "")
                seen[:] = [moment.revision, holds(obj)]
            return bool(seen[1])

        return bool(self.cluster.run_until(check_condition, timeout_seconds))


def get_dry_run_suffix(session: Session) -> str:
    """Return the suffix for messages in a dry run. Raises CommandError for an unknown strategy."""
    way = session.flags.get_string("dry-run", "none")
    if way not in ("none", "client", "server"):
        raise make_command_error(
            f'Invalid dry-run value ({way}). Must be "none", "server", or "client".'
        )
    return {"none": "", "server": " (server dry run)"}.get(way, " (dry run)")


def _extract_error_status(response: Any) -> Obj:
    """Return the Status of an error response, building one if the body is plain text."""
    if isinstance(response.body, dict) and response.body.get("kind") == "Status":
        return with_(response.body, ("code",), response.status)  # type: ignore[no-any-return]
    reason, text = STATUS_MESSAGES.get(response.status, ("", ""))
    text = text or str(response.body or "an error on the server")
    return Obj(status="Failure", reason=reason, message=text, code=response.status)


def quote(text: str) -> str:
    """Escape a value for use in a query string."""
    from urllib.parse import quote as escape

    return escape(text, safe="")
