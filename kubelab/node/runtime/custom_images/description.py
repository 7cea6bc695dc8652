"""Parsing of image descriptions: YAML documents that say how an image behaves.

A description contains no code. Its text can contain placeholders such as `{{ env.COLOR }}`, which
`DescribedServer` fills in. Every value is validated here, and every error names its line.

Kubernetes has no equivalent.

See also: `docs/reference/own-images.md`.
"""

from __future__ import annotations

import difflib
import os
import posixpath
import re
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import NamedTuple

import yaml

from kubelab.api import quantity
from kubelab.api.formats import manifests
from kubelab.node.runtime.custom_images.image import CustomImage, ImageError, Pairs
from kubelab.node.runtime.filesystem.accounts import GROUP, PASSWD
from kubelab.node.runtime.work import Behavior

# Format 2 added `entrypoint`, `cmd` and a named `user`. Format 3 added the URLs of databases, and
# an image's own `calls` and `commands`.
FORMAT = 3
MAX_BYTES = 200_000
MAX_ENTRIES = 100
MAX_CALLS = 10
MAX_PLACEHOLDERS = 100
MAX_DEPTH = 10
MAX_SECONDS = 3600
MAX_RETRIES = 10
MAX_WORKERS = 1000
MIN_INTERVAL = 1
# The accounts that every described image has, and the UID of any other name.
BASE_USERS, NAMED_UID = {"root": 0, "nobody": 65534}, 1000

PLACEHOLDER = re.compile(r"\{\{([^{}]{1,300})\}\}")
# A scheme may name its driver, as in `postgresql+psycopg2`. `mongodb+srv` is not simulated.
DATABASE_URL = re.compile(r"(postgres|postgresql|mysql|mariadb|mongodb|redis)(?:\+(?!srv)\w+)?://")
POD_VALUES = ("pod.name", "pod.namespace", "pod.ip", "image.tag")
REQUEST_VALUES = ("request.method", "request.path", "request.client")

# These can be set for a route, or for all routes of an image.
_BEHAVIOR_FIELDS = (
    "errorRate errorStatus slowRate slowDelay cpuDistribution memoryPerRequest finishAbandoned"
)
_IMAGE_FIELDS = (
    "ports env requiredEnv user files logs startup cpuPerRequest cpu memory missingTags routes "
    f"workers memoryPerSecond entrypoint cmd calls commands format {_BEHAVIOR_FIELDS}"
)
_ROUTE_FIELDS = (
    f"path method port status body headers log delay cpuPerRequest calls {_BEHAVIOR_FIELDS}"
)
_CALL_FIELDS = "name url timeout required errorStatus retries backoff"
_OWN_CALL_FIELDS = "url timeout required retries backoff every"
_BYTES = r"[0-9]{1,12}([KMG]i|[kMG])?"
_DURATION = re.compile(r"(\d{1,9}(?:\.\d{1,9})?)(us|ms|s|m|)")
_UNITS = {"us": 1e-6, "ms": 1e-3, "s": 1.0, "m": 60.0, "": 1.0}
_NULL = "tag:yaml.org,2002:null"


class Dependency(NamedTuple):
    """A call to another server."""

    name: str
    url: str
    timeout: float
    required: bool
    error_status: int
    retries: int = 0
    backoff: float = 0.0


class OwnCall(NamedTuple):
    """A call that a program makes when it starts and then, if `every` is set, at that interval."""

    call: Dependency
    every: float = 0.0


class DescribedCommand(NamedTuple):
    """Another command of an image, such as a migration, which has these words in this order."""

    words: tuple[str, ...]
    calls: tuple[OwnCall, ...]

    def matches(self, argv: Iterable[str]) -> bool:
        """Check whether a command line has these words in their order, apart from any folders."""
        names = (word.rpartition("/")[2] for word in argv)
        return all(word.rpartition("/")[2] in names for word in self.words)


class Route(NamedTuple):
    """The response to the requests for a path. A path that ends with `*` is a prefix."""

    path: str
    method: str = ""
    port: int = 0
    status: int = 200
    body: str = ""
    headers: Pairs = ()
    log: str = ""
    delay: float = 0.0
    cpu: float | None = None
    calls: tuple[Dependency, ...] = ()
    behavior: Behavior | None = None


DEFAULT_ROUTE = Route("/*", body="{{ pod.name }}\n")


class ImageDescription(NamedTuple):
    """The behavior of a described image. Times are in seconds."""

    routes: tuple[Route, ...]
    required_env: tuple[str, ...]
    logs: tuple[str, ...]
    startup: float
    cpu_per_request: float | None
    cpu: str
    memory: str
    missing_tags: tuple[str, ...]
    workers: int = 0
    leak_per_second: int = 0
    calls: tuple[OwnCall, ...] = ()
    commands: tuple[DescribedCommand, ...] = ()

    def __repr__(self) -> str:
        # This text decides the image's digest, which later fields must not change unless set.
        fields = [
            f"{name}={value!r}"
            for name, value in self._asdict().items()
            if value or name not in ("calls", "commands")
        ]
        return f"ImageDescription({', '.join(fields)})"


def load(source: str | os.PathLike[str] | Mapping[str, object]) -> CustomImage:
    """Read a description from a path, YAML text or a dictionary. Raises ImageError."""
    if isinstance(source, Mapping):
        try:
            text = yaml.safe_dump(dict(source), sort_keys=False)
        except (yaml.YAMLError, RecursionError):
            problem = "a description can contain only dictionaries, lists, strings and numbers"
            raise ImageError("description", 0, problem) from None
        return parse(text, "description")
    if isinstance(source, str) and ("\n" in source or ": " in source):
        return parse(source, "description")
    path = Path(source)
    if not os.path.isfile(path):
        raise ImageError(str(path), 0, "there is no such file; expected a path or YAML text")
    try:
        with path.open("rb") as file:
            data = file.read(4 * MAX_BYTES)
    except OSError as error:
        raise ImageError(str(path), 0, f"cannot be read: {error.strerror}") from None
    return parse(manifests.decode_text(data), path.name)


def parse(text: str, file: str) -> CustomImage:
    """Parse a description. `file` names it in errors. Raises ImageError."""
    root = _compose_yaml(text, file)
    _check_format(file, root)
    fields = _FieldReader(file, root, _IMAGE_FIELDS, "an image description")
    ports = tuple(fields.parse_integer(node, "a port", 1, 65535) for node in fields.items("ports"))
    behavior = _parse_behavior(fields, None)
    routes = tuple(_parse_route(file, node, ports, behavior) for node in fields.items("routes"))
    if behavior and not routes:
        routes = (DEFAULT_ROUTE._replace(behavior=behavior),)
    files = fields.read_pairs("files", r"/.*[^/]", "an absolute file path")
    user, uid, gid, accounts = _parse_user(fields)
    entrypoint, cmd = fields.read_command("entrypoint"), fields.read_command("cmd")
    description = ImageDescription(
        routes=routes,
        required_env=tuple(fields.parse_text(n, "a name") for n in fields.items("requiredEnv")),
        logs=tuple(
            fields.parse_template(n, "a log line", POD_VALUES) for n in fields.items("logs")
        ),
        startup=fields.seconds("startup") or 0.0,
        cpu_per_request=fields.seconds("cpuPerRequest"),
        cpu=fields.read_matching_text(
            "cpu", r"\d{1,6}(\.\d{1,3}|m)?", "a CPU quantity such as 50m"
        ),
        memory=fields.read_matching_text("memory", _BYTES, "a quantity such as 64Mi"),
        missing_tags=tuple(fields.parse_text(n, "a tag") for n in fields.items("missingTags")),
        workers=fields.read_integer("workers", 0, 1, MAX_WORKERS),
        leak_per_second=fields.read_bytes("memoryPerSecond", 0),
        calls=_parse_own_calls(file, fields.items("calls", MAX_CALLS)),
        commands=_parse_commands(fields),
    )
    return CustomImage(
        base="alpine",
        env=fields.read_pairs("env", r"[^=\s]+", "a variable name"),
        ports=tuple((port, "TCP") for port in dict.fromkeys(ports)),
        user=user,
        uid=uid,
        gid=gid,
        entrypoint=entrypoint,
        cmd=cmd,
        files=(*accounts, *((posixpath.normpath(path), contents) for path, contents in files)),
        description=description,
        # Without a command line of its own, any unknown command starts the described program.
        is_complete=bool(entrypoint or cmd),
    ).with_digest()


def _check_format(file: str, root: yaml.Node | None) -> None:
    """Refuse a newer format before its fields are reported as unknown."""
    for key, value in root.value if isinstance(root, yaml.MappingNode) else ():
        if key.value == "format" and value.value not in map(str, range(1, FORMAT + 1)):
            problem = f"this version of kubelab only reads formats 1 to {FORMAT}"
            raise ImageError(file, value.start_mark.line + 1, f"{problem}; try upgrading kubelab")


def _parse_user(fields: _FieldReader) -> tuple[str, int, int, Pairs]:
    """Return the image's user, its UID and GID, and the files that define its account."""
    name = fields.read_matching_text(
        "user", r"[0-9]+|[A-Za-z_][A-Za-z0-9_.-]{0,31}", "a UID or a name such as app"
    )
    if not name or name.isdecimal():
        uid = fields.read_integer("user", 0, 0, 2**31 - 1)
        return str(uid), uid, 0, ()
    if name in BASE_USERS:
        return name, BASE_USERS[name], BASE_USERS[name], ()
    users = {**BASE_USERS, name: NAMED_UID}
    homes = {"root": "/root", "nobody": "/", name: f"/home/{name}"}
    passwd = "".join(
        f"{each}:x:{id_}:{id_}::{homes[each]}:/bin/sh\n" for each, id_ in users.items()
    )
    group = "".join(f"{each}:x:{id_}:\n" for each, id_ in users.items())
    return name, NAMED_UID, NAMED_UID, ((PASSWD, passwd), (GROUP, group))


def _compose_yaml(text: str, file: str) -> yaml.Node | None:
    """Parse YAML into nodes, which know their lines."""
    if len(text) > MAX_BYTES:
        raise ImageError(file, 0, f"a description is limited to {MAX_BYTES // 1000} KB")
    try:
        depth = 0
        for event in yaml.parse(text, yaml.SafeLoader):
            depth += isinstance(event, yaml.CollectionStartEvent)
            depth -= isinstance(event, yaml.CollectionEndEvent)
            if depth > MAX_DEPTH:
                raise ImageError(file, event.start_mark.line + 1, "the YAML is nested too deeply")
        node: yaml.Node | None = yaml.compose(text, yaml.SafeLoader)
    except yaml.MarkedYAMLError as error:
        line = error.problem_mark.line + 1 if error.problem_mark else 0
        raise ImageError(file, line, f"invalid YAML: {error.problem}") from None
    except yaml.YAMLError:
        raise ImageError(file, 0, "invalid YAML: control characters are not allowed") from None
    return node


def _parse_behavior(fields: _FieldReader, inherited: Behavior | None) -> Behavior | None:
    base, delay = inherited or Behavior(), fields.seconds("slowDelay")
    shape = fields.read_matching_text(
        "cpuDistribution", "constant|exponential", "constant or exponential"
    )
    finishes = fields.read_matching_text("finishAbandoned", "true|false", "true or false")
    behavior = Behavior(
        error_rate=fields.read_fraction("errorRate", base.error_rate),
        error_status=fields.read_integer("errorStatus", base.error_status, 400, 599),
        slow_rate=fields.read_fraction("slowRate", base.slow_rate),
        slow_delay=base.slow_delay if delay is None else delay,
        is_exponential=shape == "exponential" if shape else base.is_exponential,
        leak=fields.read_bytes("memoryPerRequest", base.leak),
        finishes_abandoned=finishes == "true" if finishes else base.finishes_abandoned,
    )
    if behavior.slow_rate and not behavior.slow_delay:
        node = fields.nodes.get("slowRate", fields.node)
        raise fields.error(node, "`slowRate` needs `slowDelay`: a time such as 1s")
    return None if behavior == Behavior() else behavior


def _parse_route(
    file: str, node: yaml.Node, ports: tuple[int, ...], behavior: Behavior | None
) -> Route:
    fields = _FieldReader(file, node, _ROUTE_FIELDS, "a route")
    port = fields.read_integer("port", 0, 1, 65535)
    if not ports or port not in (0, *ports):
        raise fields.error(fields.nodes.get("port", node), "list this route's port under `ports`")
    values: tuple[str, ...] = (*POD_VALUES, *REQUEST_VALUES)
    calls = tuple(
        _parse_dependency(_FieldReader(file, call, _CALL_FIELDS, "a call"), values)
        for call in fields.items("calls", MAX_CALLS)
    )
    values += tuple(f"calls.{call.name}" for call in calls if call.name)
    return Route(
        path=fields.read_matching_text(
            "path", r"/[^\s*?]*\*?", "a path such as /items or /items/*", True
        ),
        method=fields.read_matching_text(
            "method", r"[A-Za-z]+", "an HTTP method such as GET"
        ).upper(),
        port=port,
        status=fields.read_integer("status", 200, 200, 599),
        body=fields.read_template("body", values),
        headers=fields.read_pairs("headers", r"[\w-]+", "a header name", values),
        log=fields.read_template("log", values),
        delay=fields.seconds("delay") or 0.0,
        cpu=fields.seconds("cpuPerRequest"),
        calls=calls,
        behavior=_parse_behavior(fields, behavior),
    )


def _parse_own_calls(file: str, nodes: list[yaml.Node]) -> tuple[OwnCall, ...]:
    calls = []
    for node in nodes:
        fields = _FieldReader(file, node, _OWN_CALL_FIELDS, "a call outside a route")
        every = fields.seconds("every")
        if every is not None and every < MIN_INTERVAL:
            raise fields.error(fields.nodes["every"], f"`every` must be at least {MIN_INTERVAL}s")
        calls.append(OwnCall(_parse_dependency(fields, POD_VALUES), every or 0.0))
    return tuple(calls)


def _parse_commands(fields: _FieldReader) -> tuple[DescribedCommand, ...]:
    node = fields.nodes.get("commands")
    if node is None:
        return ()
    if not isinstance(node, yaml.MappingNode) or len(node.value) > MAX_ENTRIES:
        expected = f"at most {MAX_ENTRIES} commands to their calls, as in `migrate: [{{url: …}}]`"
        raise fields.error(node, f"`commands` must map {expected}")
    commands = []
    for key, value in node.value:
        words = tuple(fields.parse_text(key, "a command").split())
        if not words:
            raise fields.error(key, "a command needs at least one word, such as `migrate`")
        nodes = fields.parse_list(value, f"the calls of `{' '.join(words)[:50]}`", MAX_CALLS)
        commands.append(DescribedCommand(words, _parse_own_calls(fields.file, nodes)))
    return tuple(commands)


def _parse_dependency(fields: _FieldReader, values: tuple[str, ...]) -> Dependency:
    expected = "a URL such as http://api/items, postgres://USER:PASSWORD@db/shop or tcp://db:5432"
    pattern = rf"http://[^\s/].*|tcp://.+:\d{{1,5}}|{DATABASE_URL.pattern}\S+|.*\{{\{{.*"
    fields.read_matching_text("url", pattern, expected, True)
    return Dependency(
        name=fields.read_matching_text("name", r"[\w-]+", "a single word"),
        url=fields.read_template("url", values),
        timeout=fields.seconds("timeout") or 2.0,
        required=fields.read_matching_text("required", "true|false", "true or false") != "false",
        error_status=fields.read_integer("errorStatus", 502, 400, 599),
        retries=fields.read_integer("retries", 0, 0, MAX_RETRIES),
        backoff=fields.seconds("backoff") or 0.0,
    )


class _FieldReader:
    """The fields of one YAML mapping, with a validating reader for each type of value."""

    def __init__(self, file: str, node: yaml.Node | None, known: str, what: str) -> None:
        self.file, self.what = file, what
        names = known.split()
        if not isinstance(node, yaml.MappingNode):
            raise self.error(node, f"{what} must be a mapping with fields such as `{names[0]}`")
        self.node = node
        self.nodes: dict[str, yaml.Node] = {}
        for key, value in node.value:
            name = self.parse_text(key, "a field name")
            if name not in names:
                # A pod's names for the two parts of a command line are not an image's.
                meant = {"command": "entrypoint", "args": "cmd"}.get(name, name[:50])
                close = difflib.get_close_matches(meant, names, n=1)
                hint = f"did you mean `{close[0]}`?" if close else f"expected {', '.join(names)}"
                raise self.error(key, f"{name[:50]!r} is not a field of {what}; {hint}")
            if name in self.nodes:
                raise self.error(key, f"`{name}` appears twice")
            if value.tag != _NULL:
                self.nodes[name] = value

    def error(self, node: yaml.Node | None, text: str) -> ImageError:
        return ImageError(self.file, node.start_mark.line + 1 if node else 1, text)

    def parse_text(self, node: yaml.Node, what: str) -> str:
        if not isinstance(node, yaml.ScalarNode):
            raise self.error(node, f"{what} must be a string; quote it if it starts with {{ or [")
        return str(node.value)

    def read_matching_text(
        self, key: str, pattern: str, expected: str, required: bool = False
    ) -> str:
        node = self.nodes.get(key)
        if node is None:
            if required:
                raise self.error(self.node, f"{self.what} needs `{key}`: {expected}")
            return ""
        text = self.parse_text(node, f"`{key}`")
        if len(text) > 2000 or not re.fullmatch(pattern, text):
            raise self.error(node, f"`{key}` must be {expected}, got {text[:50]!r}")
        return text

    def parse_integer(self, node: yaml.Node, what: str, least: int, most: int) -> int:
        text = node.value if isinstance(node, yaml.ScalarNode) else ""
        if not re.fullmatch(r"[0-9]{1,10}", text) or not least <= int(text) <= most:
            raise self.error(node, f"{what} must be an integer from {least} to {most}")
        return int(text)

    def read_integer(self, key: str, default: int, least: int, most: int) -> int:
        node = self.nodes.get(key)
        return default if node is None else self.parse_integer(node, f"`{key}`", least, most)

    def read_fraction(self, key: str, default: float) -> float:
        pattern = r"0|0?\.[0-9]+|1(\.0+)?|[1-9](\.[0-9]+)?e-0?[1-9]|(100|[0-9]{1,2}(\.[0-9]+)?)%"
        text = self.read_matching_text(key, pattern, "a fraction from 0 to 1, such as 0.2 or 20%")
        return float(text[:-1]) / 100 if text.endswith("%") else float(text or default)

    def read_bytes(self, key: str, default: int) -> int:
        text = self.read_matching_text(key, _BYTES, "a quantity such as 100Ki")
        return quantity.to_whole_units(text) if text else default

    def seconds(self, key: str) -> float | None:
        match = _DURATION.fullmatch(
            self.read_matching_text(key, _DURATION.pattern, "a time such as 5ms")
        )
        if match is None:
            return None
        seconds = float(match[1]) * _UNITS[match[2]]
        if seconds > MAX_SECONDS:
            raise self.error(self.nodes[key], f"`{key}` is limited to {MAX_SECONDS} seconds")
        return seconds

    def items(self, key: str, limit: int = MAX_ENTRIES) -> list[yaml.Node]:
        node = self.nodes.get(key)
        return [] if node is None else self.parse_list(node, f"`{key}`", limit)

    def parse_list(self, node: yaml.Node, what: str, limit: int) -> list[yaml.Node]:
        if node.tag == _NULL:
            return []
        if not isinstance(node, yaml.SequenceNode) or len(node.value) > limit:
            raise self.error(node, f"{what} must be a list with at most {limit} entries")
        return list(node.value)

    def read_command(self, key: str) -> tuple[str, ...]:
        """Read a list of words. As in a Dockerfile, a string is a command for the shell."""
        node = self.nodes.get(key)
        if isinstance(node, yaml.ScalarNode):
            return ("/bin/sh", "-c", node.value) if node.value else ()
        return tuple(self.parse_text(word, f"a word in `{key}`") for word in self.items(key))

    def read_pairs(
        self, key: str, pattern: str, expected: str, values: tuple[str, ...] = ()
    ) -> Pairs:
        """Read a mapping of strings. They can contain placeholders if `values` is given."""
        node = self.nodes.get(key)
        if node is None:
            return ()
        if not isinstance(node, yaml.MappingNode) or len(node.value) > MAX_ENTRIES:
            raise self.error(node, f"`{key}` must be a mapping with at most {MAX_ENTRIES} entries")
        pairs, what, size = {}, f"a value in `{key}`", 0
        for name_node, value in node.value:
            name = self.parse_text(name_node, f"a key in `{key}`")
            if not re.fullmatch(pattern, name):
                raise self.error(name_node, f"{name[:50]!r} is not {expected}")
            text = (
                self.parse_template(value, what, values) if values else self.parse_text(value, what)
            )
            pairs[name] = text
            size += len(text)
            # Headers are repeated for each route, so aliases could multiply them.
            limit = MAX_BYTES // MAX_ENTRIES if values else MAX_BYTES
            if size > limit:
                raise self.error(name_node, f"`{key}` is limited to {limit:,} characters")
        return tuple(pairs.items())

    def read_template(self, key: str, values: tuple[str, ...]) -> str:
        node = self.nodes.get(key)
        return "" if node is None else self.parse_template(node, f"`{key}`", values)

    def parse_template(self, node: yaml.Node, what: str, values: tuple[str, ...]) -> str:
        text = self.parse_text(node, what)
        names = [name.strip() for name in PLACEHOLDER.findall(text)]
        if len(names) > MAX_PLACEHOLDERS:
            raise self.error(node, f"{what} is limited to {MAX_PLACEHOLDERS} placeholders")
        for name in names:
            if name not in values and not re.fullmatch(r"env\.\S+|file +/\S+", name):
                choices = ", ".join(("env.NAME", "file /PATH", *values))
                raise self.error(node, f"unknown placeholder {name[:50]!r}; expected {choices}")
        return text
