"""The nginx and httpd web servers.

They serve the files under `/usr/share/nginx/html` and `/usr/local/apache2/htdocs`, so a volume
mounted there replaces the welcome page. nginx reads `/etc/nginx/nginx.conf` and its includes at
startup and on `nginx -s reload`. It logs a notice for each directive that is not simulated.
The hostnames in `proxy_pass` must resolve at startup. `server_setup.py` has what else a start
needs.

Upstream: the official nginx and httpd images. Not simulated: conditions, rewrites and httpd's TLS.
A real nginx keeps the addresses that it found at startup. This one looks a name up for every
request, because stored attempts may rely on that, and logs when it makes a difference.
"""

from __future__ import annotations

import json
import posixpath
import re
from contextlib import suppress
from ipaddress import ip_address, ip_network
from typing import Any, NamedTuple
from urllib.parse import unquote

from kubelab.network import tls
from kubelab.network.addresses import is_address
from kubelab.network.headers import get_header
from kubelab.network.payloads import Exchange, HttpRequest, HttpResponse, Resolution
from kubelab.node.programs import nginx_certificates, nginx_config, nginx_proxy, server_setup
from kubelab.node.programs.generic import PORT_OPTION, find_configured_ports
from kubelab.node.programs.nginx_config import (
    BadConfiguration,
    Directive,
    Scopes,
    find_directive,
    inherit,
)
from kubelab.node.programs.nginx_directives import (
    check_directives,
    find_skipped_directive,
    is_round_robin,
    read_servers,
)
from kubelab.node.programs.nginx_variables import Variables
from kubelab.node.programs.server_setup import StartRefused
from kubelab.node.runtime import gaps
from kubelab.node.runtime.arguments import report_ignored, report_unused_arguments
from kubelab.node.runtime.cri.ports import is_probe
from kubelab.node.runtime.filesystem import base_images
from kubelab.node.runtime.filesystem.base_images import CONFIGURATION, DOCUMENT_ROOTS
from kubelab.node.runtime.filesystem.modes import READ, User
from kubelab.node.runtime.filesystem.refusals import Cause
from kubelab.node.runtime.pod_clients import CONNECT_SECONDS
from kubelab.node.runtime.process import Forward, NoAnswer, Process, Server, Unhandled
from kubelab.node.runtime.process_table import PROBE
from kubelab.node.runtime.upstream import Upstream
from kubelab.sim.kernel import to_datetime

SOFTWARE = {"nginx": "nginx/1.29.1", "httpd": "Apache/2.4.65 (Unix)"}
# The servers' own commands, and the options that keep them in the foreground.
DAEMON_OPTION, HTTPD_FOREGROUND = r"\bdaemon\s+(on|off)\b", r"-D ?(FOREGROUND|NO_DETACH)|-X"
USUAL_ARGUMENTS = (
    r"\S*(nginx(-debug)?|httpd(-foreground)?|apachectl)|(-k )?start|"
    rf"-g ?{DAEMON_OPTION};|{HTTPD_FOREGROUND}"
)
REASON_PHRASES = {
    301: "Moved Permanently",
    302: "Found",
    303: "See Other",
    307: "Temporary Redirect",
    308: "Permanent Redirect",
    400: "Bad Request",
    403: "Forbidden",
    404: "Not Found",
    405: "Not Allowed",
    500: "Internal Server Error",
    502: "Bad Gateway",
    503: "Service Temporarily Unavailable",
    504: "Gateway Time-out",
}
MIME_TYPES = {
    "html": "text/html",
    "htm": "text/html",
    "txt": "text/plain",
    "css": "text/css",
    "json": "application/json",
    "js": "application/javascript",
}
# Each proxied request takes two connections. The limit stops a server that proxies to itself.
WORKER_CONNECTIONS = 1024
# Without `always`, `add_header` applies only below this status.
FIRST_ERROR_STATUS = 400
MAX_INTERNAL_REDIRECTS = 10


class ServerBlock(NamedTuple):
    """A `server` block of the configuration."""

    ports: tuple[int, ...]
    names: tuple[str, ...]
    body: tuple[Directive, ...]
    # The ports with `ssl`, and the server's certificates in PEM.
    secure_ports: tuple[int, ...] = ()
    chain: str = ""


class MatchedRequest(NamedTuple):
    """A request with the directives that apply to it, which a reload does not change."""

    server: str
    variables: Variables
    prefix: str = ""
    scopes: Scopes = ()
    # The response, if the search for a location has already decided it.
    response: HttpResponse | None = None
    # The certificates that the handshake has presented.
    chain: str = ""

    def locate(self, path: str) -> str:
        """Return the file for a path, according to `alias` or `root`."""
        # Dots are resolved after decoding, so that `%2e%2e` cannot leave the root.
        ending = "/" if path.endswith("/") else ""
        path = posixpath.normpath(unquote(path)).rstrip("/") + ending
        if alias := find_directive(self.scopes[0], "alias"):
            return alias[0] + (path.removeprefix(self.prefix) if self.prefix else "")
        root = find_directive(inherit(self.scopes, "root"), "root")
        return (root[0] if root else DOCUMENT_ROOTS[self.server]) + path

    def finish(self, process: Process, response: HttpResponse) -> HttpResponse:
        """Complete and log the response to a proxied request."""
        headers = nginx_proxy.rewrite_redirect(
            response.headers, self.scopes, self.prefix, self.variables
        )
        self.log(process, response)
        return self.secure(self.add_headers(response._replace(headers=headers)))

    def secure(self, response: HttpResponse) -> HttpResponse:
        """Return a response as it arrives over the request's connection."""
        return response._replace(tls=self.variables.request.tls, certificate=self.chain)

    def add_headers(self, response: HttpResponse) -> HttpResponse:
        """Apply `add_header`."""
        for directive in inherit(self.scopes, "add_header"):
            name, text, *always = directive.words
            if always or response.status < FIRST_ERROR_STATUS:
                header = (name, self.variables.substitute(text))
                response = response._replace(headers=(*response.headers, header))
        return response

    def record_missing(self, process: Process, path: str) -> None:
        """Record why the file is missing that a probe has asked for."""
        if is_probe(self.variables.request) or gaps.is_probed_from_inside(process):
            gaps.record_missing(process, path, path, PROBE)

    def log_error(self, process: Process, text: str) -> None:
        """Write a line of nginx's error log."""
        variables, request = self.variables, self.variables.request
        if self.server == "nginx":
            process.log(
                f"[error] {text}, client: {variables.client}, server: {variables.server_name}, "
                f'request: "{request.method} {request.path} HTTP/1.1"'
            )

    def log(self, process: Process, response: HttpResponse) -> None:
        """Write a line of the access log, except for a probe."""
        request, client = self.variables.request, self.variables.client
        if is_probe(request):
            return
        timestamp = to_datetime(process.now).strftime("%d/%b/%Y:%H:%M:%S +0000")
        line = f'{client} - - [{timestamp}] "{request.method} {request.path} HTTP/1.1" '
        line += f"{response.status} {len(response.body)}"
        if self.server == "nginx":
            for name in ("Referer", "User-Agent", "X-Forwarded-For"):
                line += f' "{get_header(request.headers, name) or "-"}"'
        process.log(line)


def get_software(name: str, process: Process) -> str:
    """Return the server's name and version, which follows the tag of its image."""
    version, base = process.image.tag, process.image.last
    if process.custom:
        # The tag of another base, such as python:3.13, says nothing about an installed server.
        inherited = version if base_images.ALIASES.get(base, base) == name else ""
        version = process.env.get(f"{name.upper()}_VERSION", inherited)
    match = re.match(r"\d+\.\d+(\.\d+)?", version)
    if match is None or f"/{match[0]}." in SOFTWARE[name]:
        return SOFTWARE[name]
    return re.sub(r"[\d.]+", match[0] if match[1] else f"{match[0]}.0", SOFTWARE[name])


class WebServer(Server):
    """The program for both images."""

    steady = has_workers = True
    # The user that reads the served files, if it differs from that of the process.
    worker: User | None = None

    def __init__(self, name: str) -> None:
        self.name, self.software = name, SOFTWARE[name]
        self.sites: tuple[ServerBlock, ...] = (ServerBlock((80,), (), ()),)
        # The first server of each `upstream` block, by name.
        self.upstreams: dict[str, str] = {}
        # The blocks in which that server does not get every request.
        self.balanced: dict[str, Upstream] = {}
        # The hostnames that must still be resolved before the server can start.
        self.unknown: list[str] = []
        # The addresses that a real nginx would keep for each of them. After a reload, they are
        # empty until the next request has looked the name up.
        self.kept_addresses: dict[str, tuple[str, ...]] = {}
        self.notices: tuple[str, ...] = ()
        # The directives at the top level and in the `http` block, such as the paths that it writes.
        self.paths: tuple[Directive, ...] = ()

    # Startup.

    def start(self, process: Process) -> None:
        self.software = get_software(self.name, process)
        server_setup.mark_guess(process)
        if self.name == "nginx" and process.entrypoint:
            server_setup.report_unread(process, "/etc/nginx/templates")
        if _has_own_options(process):
            report_ignored(process, " ".join(w for w in process.argv if w[:2] in ("-p", "-e")))
        else:
            report_unused_arguments(process, USUAL_ARGUMENTS, *[PORT_OPTION] * process.unknown)
        if self.name == "nginx" and not self.load_config(process):
            process.exit(1)
            return
        try:
            self._prepare(process)
        except StartRefused as refusal:
            process.log(str(refusal))
            process.exit(refusal.exit_code)
            return
        self.unknown = list(self.kept_addresses)
        if self.unknown:
            process.ask("start", "resolve", self.unknown[0], "A")
        else:
            self.begin(process)

    def _prepare(self, process: Process) -> None:
        """Create the files that the server needs, and start its workers. Raises StartRefused."""
        if self.name == "httpd":
            server_setup.prepare_httpd(process)
            return
        self.worker = server_setup.get_nginx_worker(process, self.paths)
        server_setup.prepare_nginx(process, self.paths, self.worker)
        self.has_workers = server_setup.start_nginx_workers(process, self.worker)

    def signal(self, process: Process, name: str) -> type[Unhandled] | None:
        """Reload nginx's configuration on SIGHUP. If it is invalid, the old one stays in effect."""
        if name not in ("SIGHUP", "SIGUSR1", "SIGUSR2"):
            outcome = super().signal(process, name)
            if process.exited and not process.main.exited:
                server_setup.update_pid_file(process, self.name, self.paths)
            return outcome
        if name == "SIGHUP" and self.name == "nginx" and self.load_config(process):
            process.log("signal 1 (SIGHUP) received, reconfiguring")
            ports = [port for site in self.sites for port in site.ports]
            for _, port in [row for row in process.ports if row[1] not in ports]:
                process.close(port)
            for port in ports:
                with suppress(OSError):
                    process.listen(port)
        return None

    def begin(self, process: Process) -> None:
        """Listen on all configured ports."""
        if process.unknown and self.sites:
            # A vendor's configuration is unknown, so its default site is also on the pod's ports.
            declared = (port for port, protocol in process.config.ports if protocol == "TCP")
            taken = [port for site in self.sites for port in site.ports]
            ports = (*declared, *process.config.asked_ports, *find_configured_ports(process))
            *others, default = self.sites
            added = tuple(port for port in ports if port not in taken)
            self.sites = (*others, default._replace(ports=default.ports + added))
        for port in dict.fromkeys(port for site in self.sites for port in site.ports):
            try:
                process.listen(port)
            except OSError as error:
                is_denied = isinstance(error, PermissionError)
                reason = "13: Permission denied" if is_denied else "98: Address already in use"
                process.log(f"{self.name}: [emerg] bind() to 0.0.0.0:{port} failed ({reason})")
                if self.name == "nginx" and not is_denied:
                    process.log("nginx: [emerg] still could not bind()")
                process.exit(1)
                return
        if self.name == "httpd":
            process.log(f"AH00489: {self.software} configured -- resuming normal operations")
        else:
            process.log("ready for start up")
            words = process.argv or ("nginx", "-g", "daemon off;")
            process.become(("nginx: master process", *words))
        if self._is_daemon(process):
            process.daemonize()
        if not process.exited:
            server_setup.update_pid_file(process, self.name, self.paths)

    def _is_daemon(self, process: Process) -> bool:
        """Check whether the server moves to the background, which it does unless told not to."""
        command, line = posixpath.basename("".join(process.argv[:1])), " ".join(process.argv)
        if self.name == "httpd":
            return command in ("httpd", "apachectl") and not re.search(HTTPD_FOREGROUND, line)
        # A vendor's configuration is unknown, and may keep nginx in the foreground.
        if command not in ("nginx", "nginx-debug") or (process.unknown and not process.custom):
            return False
        setting = re.search(DAEMON_OPTION, line)
        return (setting.groups() if setting else find_directive(self.paths, "daemon")) != ("off",)

    def load_config(self, process: Process) -> bool:
        """Load nginx's configuration. If it is invalid, log the error and return False."""
        try:
            read = self._read_directives(process)
            for notice in list(check_directives(process.files, read)):
                process.log(notice)
            nginx_config.require_events(read)
            inner = nginx_config.get_http_block(read)
            chains = self._load_certificates(process, inner)
        except BadConfiguration as problem:
            process.log(f"nginx: [emerg] {problem}")
            # The log names the file, but not the ConfigMap or the Secret that has supplied it.
            if (mount := gaps.find_volume(process, problem.path)) and mount.replaced:
                process.files.record_refusal(Cause.REJECTED_FILE, problem.path, program=self.name)
            return False
        self.paths = (*read, *inner)
        self.upstreams = {
            block.words[0]: find_directive(block.body, "server")[0]
            for block in inner
            if block.name == "upstream" and find_directive(block.body, "server")
        }
        self.balanced = {}
        for block in inner:
            if block.name == "upstream" and find_directive(block.body, "server"):
                name, servers = block.words[0], read_servers(block.body)
                addresses = [one.address for one in servers]
                if is_round_robin(block.body) and addresses != [self.upstreams[name]]:
                    self.balanced[name] = Upstream(servers)
        bodies = [block.body for block in inner if block.name == "server"]
        self.sites = tuple(map(_build_site, bodies, chains))
        self.kept_addresses = {
            host: ()
            for block in _list_directives(self.sites)
            for host in self._get_upstream_hosts(block)
        }
        return True

    def _load_certificates(self, process: Process, http: tuple[Directive, ...]) -> tuple[str, ...]:
        """Return the PEM chain of each server. Raises BadConfiguration."""
        chains, notices, error = nginx_certificates.load_certificates(process, http)
        # An earlier release read no certificates, so an opened cluster keeps its nginx.
        if error and (not process.is_resumed or process.ports):
            raise error
        for notice in notices:
            process.log(notice)
        return chains

    def _read_directives(self, process: Process) -> tuple[Directive, ...]:
        """Read the directives of the command line and of the files. Raises BadConfiguration."""
        if not _has_own_options(process):
            return tuple(nginx_config.read(process.files, CONFIGURATION))
        try:
            path, given = nginx_config.read_command_line(process.argv[1:])
            path = posixpath.join(posixpath.dirname(CONFIGURATION), path or CONFIGURATION)
            read = (*given, *nginx_config.read(process.files, path))
            nginx_config.reject_duplicates(read)
        except BadConfiguration:
            # An earlier release ignored the command line, so an opened cluster keeps its nginx.
            if not process.is_resumed or process.ports:
                raise
            return tuple(nginx_config.read(process.files, CONFIGURATION))
        return read

    def _get_upstream_hosts(self, block: Directive) -> list[str]:
        """Return the hostnames in a directive that nginx must resolve at startup."""
        if block.name != "proxy_pass" or "$" in block.words[0]:
            return []
        name = re.sub(r"^\w+://|/.*", "", block.words[0])
        addresses = [self.upstreams.get(name, name)]
        if name in self.balanced:
            addresses = [server.address for server in self.balanced[name].servers]
        # nginx looks up a server with `resolve` while it runs, so its name need not exist yet.
        later = [
            server.words[0]
            for upstream in self.paths
            if (upstream.name, upstream.words) == ("upstream", (name,))
            for server in upstream.body
            if "resolve" in server.words[1:]
        ]
        if later:
            addresses = [one for one in addresses if one not in later]
        hosts = (one.partition(":")[0] for one in addresses if not one.startswith("["))
        return [host for host in hosts if not re.fullmatch(r"[\d.]+", host)]

    def save_state(self) -> str:
        turns = {name: upstream.credits for name, upstream in self.balanced.items()}
        return json.dumps(turns) if turns else ""

    def restore_state(self, process: Process, state: str) -> None:
        for name, turn in json.loads(state or "{}").items():
            # The file may have changed since nginx last read it.
            if name in self.balanced and len(turn) == len(self.balanced[name].servers):
                self.balanced[name].credits = turn

    def answered(self, process: Process, key: str, result: Any) -> Any:
        """Handle the result of a name lookup or of a proxied request."""
        if isinstance(result, Resolution):
            # In an opened cluster, it had already started, and can use its other servers.
            if not (result.addresses or (process.is_resumed and self.balanced)):
                text = f'host not found in upstream "{self.unknown[0]}"'
                process.log(f"nginx: [emerg] {text} in /etc/nginx/conf.d/default.conf")
                process.exit(1)
                return None
            self.kept_addresses[self.unknown.pop(0)] = result.addresses
            if self.unknown:
                process.ask("start", "resolve", self.unknown[0], "A")
            else:
                self.begin(process)
            return None
        if isinstance(result, Exchange) and result.resolution is not None:
            self.on_lookup(process, result.resolution)
        if not isinstance(result, Exchange) or result.error:
            timed_out = isinstance(result, Exchange) and "timed out" in result.error
            if timed_out:
                process.log(nginx_proxy.describe_timeout(CONNECT_SECONDS))
            return self.finished(process, self.problem(504 if timed_out else 502))
        response = HttpResponse(result.status, result.body)
        relayed = nginx_proxy.hide_response_headers(result.payload.headers)
        # The type is the proxied server's to state, and a header such as Set-Cookie can repeat.
        standard = self.finished(process, response).headers
        own = [
            row for row in standard if row[0] != "Content-Type" and not get_header(relayed, row[0])
        ]
        return response._replace(headers=(*own, *relayed))

    def on_lookup(self, process: Process, lookup: Resolution) -> None:
        """Log once if a request goes elsewhere than a real nginx would send it."""
        kept = self.kept_addresses.get(lookup.name)
        # A real nginx also resolves a variable for each request, and fails without the Service.
        if kept is None or lookup.rcode == "NXDOMAIN":
            return
        if not kept:
            self.kept_addresses[lookup.name] = lookup.addresses
        elif set(kept).isdisjoint(lookup.addresses):
            answer = ", ".join(sorted(lookup.addresses)) or "no address"
            notice = (
                f'kubelab: this nginx looked up "{lookup.name}" again, and got {answer}. A real '
                f"nginx would keep using {', '.join(kept)} until it is reloaded or restarted."
            )
            if notice not in self.notices:
                self.notices += (notice,)
                process.log(notice)

    # Responses.

    def accept_handshake(self, process: Process, port: int, request: HttpRequest) -> bool:
        return bool(process.unknown) or self._is_secure(port)

    def _is_secure(self, port: int) -> bool:
        return any(port in site.secure_ports for site in self.sites)

    def get_certificate(self, port: int, request: HttpRequest) -> str:
        # The name in the handshake selects it, whatever the Host header says later.
        named = self._find_site(port, tls.get_server_name(request))
        sites = (named, *(site for site in self.sites if port in site.ports))
        return next((site.chain for site in sites if site and site.chain), "")

    def _find_site(self, port: int, host: str) -> ServerBlock | None:
        sites = [site for site in self.sites if port in site.ports]
        return next((site for site in sites if host in site.names), sites[0] if sites else None)

    def request(self, process: Process, port: int, protocol: str, payload: Any) -> Any:
        # The kernel still accepts connections, so a probe that only connects succeeds.
        if not self.has_workers and payload is not None:
            return NoAnswer
        if not isinstance(payload, HttpRequest):
            return self.problem(400)
        matched = self._match_request(process, port, payload)
        if payload.tls:
            matched = matched._replace(chain=self.get_certificate(port, payload))
        answer = self.answer(process, matched)
        if is_probe(payload) or gaps.is_probed_from_inside(process):
            self._record_probe_gap(process, matched, answer)
        if isinstance(answer, Forward):
            return answer
        matched.log(process, answer)
        return matched.secure(self.finished(process, matched.add_headers(answer)))

    def _record_probe_gap(
        self, process: Process, matched: MatchedRequest, answer: HttpResponse | Forward
    ) -> None:
        """Record the part of the configuration without which a probe may fail only here."""
        if isinstance(answer, HttpResponse) and answer.status < FIRST_ERROR_STATUS:
            return
        is_denied = _find_denial(matched.scopes, matched.variables.client) is not None
        if directive := find_skipped_directive(matched.scopes, is_denied=is_denied):
            gaps.record_skipped(process, f"nginx's `{directive.name}`", PROBE)

    def _match_request(self, process: Process, port: int, request: HttpRequest) -> MatchedRequest:
        """Choose the server and the location for a request."""
        hostname = process.sandbox.config.hostname
        variables = Variables(request, process.peer[0], process.ip, port, hostname)
        site = self._find_site(port, variables.host)
        if site is None:
            return MatchedRequest(self.name, variables)
        if not request.tls and self._is_secure(port):
            if is_probe(request):
                process.files.record_refusal(Cause.NEEDS_TLS, request.path, port=port)
            response = self.problem(400, "The plain HTTP request was sent to HTTPS port")
            return MatchedRequest(self.name, variables, response=response)
        prefix, body = nginx_config.match_location(site.body, variables.path)
        variables = variables._replace(server_name=site.names[0] if site.names else "")
        matched = MatchedRequest(self.name, variables, prefix, (body, site.body, self.paths))
        return self._try_files(process, self._redirect_to_slash(matched))

    def _redirect_to_slash(self, matched: MatchedRequest) -> MatchedRequest:
        """Redirect `/api` to a proxied location `/api/`, unless it has a location of its own."""
        variables, outer = matched.variables, matched.scopes[1:]
        longer = nginx_config.find_location(outer[0], f"{variables.path}/")
        if longer is None or matched.prefix == variables.path:
            return matched
        if not find_directive(longer.body, "proxy_pass"):
            return matched
        location = variables.origin + variables.substitute("$uri/$is_args$args")
        response = self.problem(301)._replace(headers=(("Location", location),))
        return matched._replace(scopes=(longer.body, *outer), response=response)

    def _try_files(self, process: Process, matched: MatchedRequest) -> MatchedRequest:
        """Apply `try_files`: take the first file that exists, or else follow its last argument."""
        for _ in range(MAX_INTERNAL_REDIRECTS):
            variables, scopes = matched.variables, matched.scopes
            body, site = scopes[:2]
            # A location does not inherit the server's directive.
            words = find_directive(body if body or matched.prefix else site, "try_files")
            # `return` and the access rules come first.
            is_answered = matched.response or inherit(scopes, "return")
            if len(words) < 2 or is_answered or _find_denial(scopes, variables.client):
                return matched
            for word in words[:-1]:
                path = variables.substitute(word.removesuffix("/"))
                exists = process.files.is_directory if word.endswith("/") else process.files.is_file
                if exists(matched.locate(path)):
                    uri = path + variables.substitute("$is_args$args")
                    return matched._replace(variables=variables._replace(replaced_uri=uri))
            if code := re.fullmatch(r"=(\d{3})", words[-1], re.ASCII):
                matched.record_missing(process, matched.locate(path))
                return matched._replace(response=self._handle_return([code[1]]))
            if words[-1].startswith("@"):
                named = nginx_config.find_location(site, words[-1])
                if named is None:
                    process.log(f'[error] could not find named location "{words[-1]}"')
                    return matched._replace(response=self.problem(500))
                prefix, body = "", named.body
            else:
                variables = variables._replace(replaced_uri=variables.substitute(words[-1]))
                prefix, body = nginx_config.match_location(site, variables.path)
            matched = MatchedRequest(self.name, variables, prefix, (body, *scopes[1:]))
        process.log(
            "[error] rewrite or internal redirection cycle while internally redirecting to "
            f'"{matched.variables.path}"'
        )
        matched.record_missing(process, matched.locate(matched.variables.path))
        return matched._replace(response=self.problem(500))

    def answer(self, process: Process, matched: MatchedRequest) -> HttpResponse | Forward:
        """Apply `return` and the access rules, and then proxy the request or serve a file."""
        variables, scopes = matched.variables, matched.scopes
        if matched.response is not None:
            return matched.response
        if not scopes:
            # A reload has removed the port while the request was waiting.
            return self.problem(503)
        body, path = scopes[0], variables.path
        return_args = find_directive(inherit(scopes, "return"), "return")
        if return_args:
            return self._handle_return([variables.substitute(word) for word in return_args])
        if rule := _find_denial(scopes, variables.client):
            process.files.record_refusal(Cause.DENIED_BY_RULE, path, rule=f"deny {rule.words[0]}")
            matched.log_error(process, "access forbidden by rule")
            return self.problem(403)
        target = find_directive(body, "proxy_pass")
        if target:
            return self._handle_proxy_pass(process, target[0], matched)
        index = find_directive(inherit(scopes, "index"), "index") or ("index.html",)
        response = self._serve_file(process, matched, index)
        method = variables.request.method
        if self.name != "nginx" or method in ("GET", "HEAD"):
            return response
        # nginx looks for the file before it refuses a POST, and refuses other methods at once.
        return response if method == "POST" and response.status != 200 else self.problem(405)

    def _handle_return(self, words: list[str]) -> HttpResponse:
        """Handle `return CODE [TEXT or URL]`."""
        code = int(words[0]) if words[0].isdigit() else 302
        text = words[1] if len(words) > 1 else "" if words[0].isdigit() else words[0]
        if code in (301, 302, 307, 308):
            return self.problem(code)._replace(headers=(("Location", text),))
        return HttpResponse(code, text) if text or code == 200 else self.problem(code)

    def _handle_proxy_pass(
        self, process: Process, target: str, matched: MatchedRequest
    ) -> HttpResponse | Forward:
        """Handle `proxy_pass URL`. A path in the URL replaces the location's prefix."""
        request = matched.variables.request
        scheme, _, rest = matched.variables.substitute(target).partition("://")
        name, slash, path = rest.partition("/")
        # With a variable, as in `http://api$request_uri`, the URL's path replaces the whole path.
        uri = matched.variables.uri
        tail = "" if "$" in target else uri[len(matched.prefix) :]
        path = f"/{path}{tail}" if slash else uri
        upstream = self.balanced.get(name)
        if upstream and not upstream.servers:
            return self.problem(502)
        if 2 * len(process.forwards) >= WORKER_CONNECTIONS:
            process.log(f"[alert] {WORKER_CONNECTIONS} worker_connections are not enough")
            return self.problem(500)
        matched = matched._replace(variables=matched.variables._replace(proxy_host=name))
        headers = nginx_proxy.build_request_headers(matched.scopes, matched.variables)
        url = f"{scheme}://{name if upstream else self.upstreams.get(name, name)}{path}"
        return Forward(url, request.method, headers, request.body, upstream, matched)

    def _serve_file(
        self, process: Process, matched: MatchedRequest, index: tuple[str, ...]
    ) -> HttpResponse:
        """Serve a file or the index of a directory."""
        files, path = process.files, matched.variables.path
        place, is_directory = matched.locate(path), path.endswith("/")
        candidates = [f"{place.rstrip('/')}/{name}" for name in index] if is_directory else [place]
        for candidate in candidates:
            text = files.text(candidate)
            if text is not None and not self._may_read(process, candidate):
                process.log(f'[error] open() "{candidate}" failed (13: Permission denied)')
                return self.problem(403)
            if text is not None:
                kind = MIME_TYPES.get(candidate.rpartition(".")[2], "application/octet-stream")
                return HttpResponse(200, str(text), (("Content-Type", kind),))
        exists, is_probed = files.is_directory(place), is_probe(matched.variables.request)
        if exists and not is_directory:
            return self.problem(301)._replace(headers=(("Location", f"{path}/"),))
        if exists:
            matched.log_error(process, f'directory index of "{place}" is forbidden')
        elif is_probed:
            # Any other request for a missing page shows in the access log.
            error = (
                f'"{candidates[0]}" is not found' if is_directory else f'open() "{place}" failed'
            )
            matched.log_error(process, f"{error} (2: No such file or directory)")
        if is_probed and exists:
            files.record_absence(Cause.NO_INDEX, path, candidates[0])
        matched.record_missing(process, candidates[0])
        return self.problem(403 if exists else 404)

    def _may_read(self, process: Process, path: str) -> bool:
        files = process.files
        with files.as_user(self.worker or files.user):
            return files.try_access(path, READ)

    def problem(self, code: int, detail: str = "") -> HttpResponse:
        """Return the default page for a redirect or error status."""
        title = f"{code} {REASON_PHRASES.get(code, 'Unknown')}"
        body = (
            f"<html>\n<head><title>{f'{code} {detail}' if detail else title}</title></head>\n"
            f"<body>\n<center><h1>{title}</h1></center>\n"
            + f"<center>{detail}</center>\n" * bool(detail)
            + f"<hr><center>{self.software}</center>\n</body>\n</html>\n"
        )
        return HttpResponse(code, body)

    def finished(self, process: Process, answer: HttpResponse) -> HttpResponse:
        """Add the standard headers to a response."""
        timestamp = to_datetime(process.now).strftime("%a, %d %b %Y %H:%M:%S GMT")
        headers = {
            "Server": self.software,
            "Date": timestamp,
            "Content-Type": "text/html",
            "Content-Length": str(len(answer.body.encode("utf-8", "surrogateescape"))),
        }
        headers.update(row for row in answer.headers if row[0] in headers)
        # The response's own values replace those defaults. Others, such as Set-Cookie, can repeat.
        others = [row for row in answer.headers if row[0] not in headers]
        return answer._replace(headers=(*headers.items(), *others))


def _has_own_options(process: Process) -> bool:
    """Check whether the arguments are nginx's own, and name files that are known."""
    is_nginx = posixpath.basename("".join(process.argv[:1])) in ("nginx", "nginx-debug")
    return is_nginx and server_setup.has_official_files(process, "nginx")


def _find_denial(scopes: Scopes, client: str) -> Directive | None:
    """Return the first `allow` or `deny` that matches a client's address, if it is a `deny`."""
    for rule in inherit(scopes, "allow", "deny"):
        source = rule.words[0]
        is_comparable = source != "unix:" and is_address(client)
        if source == "all" or (
            is_comparable and ip_address(client) in ip_network(source, strict=False)
        ):
            return rule if rule.name == "deny" else None
    return None


def _build_site(body: tuple[Directive, ...], chain: str) -> ServerBlock:
    secure = tuple(nginx_certificates.iter_secure_listeners(body))
    names, secure_ports = (
        find_directive(body, "server_name"),
        _get_listen_ports(secure) if secure else (),
    )
    return ServerBlock(_get_listen_ports(body), names, body, secure_ports, chain)


def _get_listen_ports(body: tuple[Directive, ...]) -> tuple[int, ...]:
    """Return the ports in a server's `listen` directives, or 80 by default."""
    ports = [block.words[0].rpartition(":")[2] for block in body if block.name == "listen"]
    return tuple(int(word) for word in dict.fromkeys(ports) if word.isdigit()) or (80,)


def _list_directives(sites: tuple[ServerBlock, ...]) -> list[Directive]:
    """Return all directives of the servers and their locations."""
    return [inner for site in sites for block in site.body for inner in (block, *block.body)]
