"""Find the mistakes in a manifest, by submitting it to a fork of the cluster.

kubectl's errors name a field, such as `spec.containers[0].image`. The result has the line of that
field, or of its nearest ancestor if the field is missing. The editor shows every mistake, and the
terminal and Check give the advice for the first.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import islice
from typing import NamedTuple

import yaml

from kubelab.api import quantity
from kubelab.api.clusterlike import ClusterLike
from kubelab.tools.kubectl import commands
from kubelab.tools.terminal.manifest_advice import (
    CONFLICT,
    IMMUTABLE,
    NOT_BASE64,
    WRONG_TYPE,
    advise,
    advise_on_immutable,
)

# The editor asks after each pause in typing, so a longer text is left to `kubectl apply`.
MAX_LENGTH, MAX_ERRORS, MAX_MESSAGE_LENGTH = 100_000, 10, 400
# An error is cut to this length if advice follows it.
MAX_ADVISED_LENGTH = 160
# Aliases let a short text describe an endless tree.
MAX_NODES = 20_000
NO_LINE = 0
# The API versions of files that configure a tool, and never reach the API server.
TOOL_VERSION = re.compile(r"(.*\.config|kubeadm|audit)\.k8s\.io/|kind\.x-k8s\.io/")
PREAMBLE = re.compile(
    r'\A.*(?:STDIN"?: |cannot be handled as a \w+: |patch: Invalid value: "(?:[^"\\]|\\.)*": )',
    re.S,
)
UNKNOWN_FIELD = re.compile(r'(?:unknown|duplicate) field "([^"]+)"')
INVALID_FIELD = re.compile(r"(?:^|is invalid: \[?)([a-z][\w./\[\]-]*): [A-Z]")
# Some errors quote a whole pod template before they give their reason.
LONG_VALUE = re.compile(r"(?<=Invalid value: )\{.{60,}\}(?=: )")
BASE64 = re.compile(r"([A-Za-z0-9+/]{4})*([A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?")
# The errors that concern a field without naming it.
IMPLIED_FIELDS = {
    "no matches for kind": "apiVersion",
    "is registered for version": "kind",
    'namespaces "': "metadata.namespace",
    CONFLICT: "metadata.resourceVersion",
    "error validating data": "",
}
JSON_TYPES = {"str": "string", "int": "number", "float": "number", "map": "object", "seq": "array"}

# A field's path, the index of its line in the document, and its value.
Field = tuple[Sequence[str], int, yaml.Node]


class Mistake(NamedTuple):
    """Something that kubectl refuses, or that it drops without an `error`."""

    # The index of the line, if it is known.
    row: int | None
    error: str
    advice: str = ""
    # The command that the advice asks for.
    command: str = ""
    path: str = ""

    @property
    def line(self) -> int:
        return NO_LINE if self.row is None else self.row + 1

    def format_message(self) -> str:
        """Return the text for the editor."""
        error = LONG_VALUE.sub("{…}", self.error)
        if self.advice and len(error) > MAX_ADVISED_LENGTH:
            error = f"{error[:MAX_ADVISED_LENGTH].rpartition(' ')[0]}…"
        elif self.advice and error:
            error += "."
        return f"{error} {self.advice}".strip()[:MAX_MESSAGE_LENGTH]

    def format_advice(self) -> str:
        """Return the advice with its place."""
        place = f"{self.path}, line {self.line}" if self.line and not self.command else self.path
        return f"{place}: {self.advice[:MAX_MESSAGE_LENGTH]}"


def list_errors(cluster: ClusterLike, text: str, *, replaces: bool) -> list[tuple[int, str]]:
    """Return the line, starting at 1, and the message of each error. Some have NO_LINE."""
    mistakes = _iter_mistakes(cluster, {"": text}, replaces=replaces)
    errors = [(mistake.line, mistake.format_message()) for mistake in mistakes]
    return sorted(dict.fromkeys(errors), key=lambda error: error[0])[:MAX_ERRORS]


def find_cause(cluster: ClusterLike, files: Mapping[str, str], stderr: str) -> Mistake | None:
    """Return the first mistake that explains why kubectl has refused some files."""
    stderr = _drop_yaml_line(stderr)
    for mistake in _iter_mistakes(cluster, files, replaces=False):
        # kubectl introduces the same error differently if it has several to report.
        if mistake.error and mistake.error.rpartition("is invalid: ")[2] in stderr:
            return mistake
    return None


def find_repeated_key(files: Mapping[str, str]) -> Mistake | None:
    """Return the first key that replaces an earlier one, which kubectl does not report."""
    for path, first, document in _iter_documents(files):
        with suppress(yaml.YAMLError, RecursionError):
            fields = _read_fields(document)
            if mistake := _find_second_object(fields) or _find_second_key(fields):
                return _place(mistake, path, first)
    return None


def _iter_documents(files: Mapping[str, str]) -> Iterator[tuple[str, int, str]]:
    """Yield the path, the index of the first line and the text, which kubectl does not tell."""
    if sum(map(len, files.values())) > MAX_LENGTH:
        return
    for path, text in files.items():
        first = 0
        for document in re.split(r"(?m)^---(?=\s|$)", text.removeprefix("\ufeff")):
            yield path, first, document
            first += document.count("\n")


def _place(mistake: Mistake, path: str, first: int) -> Mistake:
    return mistake._replace(row=None if mistake.row is None else first + mistake.row, path=path)


def _iter_mistakes(
    cluster: ClusterLike, files: Mapping[str, str], *, replaces: bool
) -> Iterator[Mistake]:
    try:
        fork = cluster.fork()
    except (ValueError, TypeError):
        return
    for path, first, document in _iter_documents(files):
        for mistake in _check_document(fork, document, replaces=replaces):
            yield _place(mistake, path, first)


def _read_fields(text: str) -> list[Field]:
    root = yaml.compose(text, yaml.SafeLoader)
    return list(islice(_iter_fields(root, (), root.start_mark.line), MAX_NODES)) if root else []


def _check_document(fork: ClusterLike, text: str, *, replaces: bool) -> Iterator[Mistake]:
    try:
        fields = _read_fields(text)
    except (yaml.YAMLError, RecursionError) as error:
        # kubectl accepts a little more than PyYAML does, so it has the last word.
        output = _submit(fork, "apply", text)
        if "error converting YAML" in output:
            yield _describe_syntax_error(text, error, output)
        return
    values = {
        ".".join(path): node.value for path, _, node in fields if isinstance(node, yaml.ScalarNode)
    }
    kind, version = values.get("kind", ""), values.get("apiVersion", "")
    is_manifest = kind or any(path == ("metadata",) for path, _, _ in fields)
    if not is_manifest or kind in ("Config", "Kustomization") or TOOL_VERSION.match(version):
        return
    verb = "replace" if replaces else "apply"
    if replaces:
        # `kubectl edit` sends a patch, which does not conflict with later writes.
        text = re.sub(r"(?m)^ +resourceVersion: .*", "", text)
    elif "metadata.name" not in values and not kind.endswith("List"):
        verb = "create"
    output = _submit(fork, verb, text)
    if output and verb == "apply" and _find_line(fields, _split_messages(output)[0]) is None:
        # The error for a patch with a wrong type does not name the field.
        creation = _submit(fork, "create", text)
        output = creation if WRONG_TYPE.search(creation) else output
    messages = _split_messages(output)
    if mistake := _find_second_object(fields):
        # kubectl has seen a mixture of both objects, so the lines of its errors would mislead.
        yield mistake._replace(error="".join(messages[:1]))
        return
    if not messages and (mistake := _find_second_key(fields)):
        yield mistake
    # If the object is also invalid, the change may be a typo, and deleting it would not help.
    needs_new_object = verb == "apply" and all(map(IMMUTABLE.search, messages))
    name, namespace = values.get("metadata.name", ""), values.get("metadata.namespace", "")
    for message in messages:
        advice, command = advise(message, kind), ""
        if needs_new_object and name:
            advice, command = advise_on_immutable(kind, name, namespace)
        yield Mistake(_find_line(fields, message), message, advice, command)


def _list_repeated_keys(node: yaml.Node) -> list[yaml.ScalarNode]:
    seen, repeated = set(), []
    for key, _ in node.value if isinstance(node, yaml.MappingNode) else ():
        if isinstance(key, yaml.ScalarNode) and key.value != "<<":
            if key.value in seen:
                repeated.append(key)
            seen.add(key.value)
    return repeated


def _find_second_object(fields: list[Field]) -> Mistake | None:
    repeated = _list_repeated_keys(fields[0][2]) if fields else []
    if not any(key.value == "kind" for key in repeated):
        return None
    advice = "A second object begins here, so put a line with --- above it."
    return Mistake(repeated[0].start_mark.line, "", advice)


def _find_second_key(fields: list[Field]) -> Mistake | None:
    for path, _, node in fields:
        for key in _list_repeated_keys(node):
            is_item = bool(path) and path[-1].isdecimal()
            remedy = "Merge them, or begin a new item with a dash." if is_item else "Merge them."
            advice = f"This {key.value} replaces an earlier one. {remedy}"
            return Mistake(key.start_mark.line, "", advice)
    return None


def _submit(fork: ClusterLike, verb: str, text: str) -> str:
    """Return kubectl's error. This is no dry run, because a later document may need this one."""
    status, _, output = commands.execute(fork, [verb, "-f", "-"], text)
    output = re.sub(r"(?m)^(Warning|kubelab): .*\n", "", output)
    return PREAMBLE.sub("", output).strip() if status else ""


def _split_messages(output: str) -> list[str]:
    unknown = [match[0] for match in UNKNOWN_FIELD.finditer(output)]
    return unknown or re.findall(r"(?m)^\* (.*)", output) or output.splitlines()[:1]


def _drop_yaml_line(output: str) -> str:
    return re.sub(r"yaml: (line \d+: )?", "", output)


def _describe_syntax_error(text: str, error: Exception, output: str) -> Mistake:
    message = _drop_yaml_line(output.partition("\n")[0])
    if not isinstance(error, yaml.MarkedYAMLError) or error.problem_mark is None:
        return Mistake(None, message)
    context = error.context or ""
    # An unfinished key, quote or bracket is only noticed further down.
    if error.context_mark and re.search("simple key|quoted|flow", context):
        advice = "A key needs a colon and a space after it." if "simple key" in context else ""
        return Mistake(error.context_mark.line, message, advice)
    mark = error.problem_mark
    if text[mark.index : mark.index + 1] == "\t":
        return Mistake(mark.line, message, "Indent with spaces, not tabs.")
    if "alias" in context:
        return Mistake(mark.line, message, "Put a value that begins with * in quotes.")
    advice = "Check the indentation and colons here and on the line above."
    return Mistake(mark.line, message, advice)


def _iter_fields(node: yaml.Node, path: Sequence[str], line: int) -> Iterator[Field]:
    yield path, line, node
    if isinstance(node, yaml.MappingNode):
        for key, value in node.value:
            if isinstance(key, yaml.ScalarNode):
                steps = _split_path(key.value)
                yield from _iter_fields(value, (*path, *steps), key.start_mark.line)
    elif isinstance(node, yaml.SequenceNode):
        for index, item in enumerate(node.value):
            yield from _iter_fields(item, (*path, str(index)), item.start_mark.line)


def _split_path(path: str) -> list[str]:
    return re.findall(r"[^.\[\]]+", path)


def _find_line(fields: list[Field], message: str) -> int | None:
    """Return the index of the line that an error is about."""
    if match := WRONG_TYPE.search(message):
        return _find_wrong_type(fields, _split_path(match[2]), match[1])
    if NOT_BASE64.search(message):
        return _find_plain_text(fields)
    if "quantit" in message:
        for path, line, node in fields:
            if path[-2:-1] in (("requests",), ("limits",), ("hard",)) and not _is_quantity(node):
                return line
    if match := UNKNOWN_FIELD.search(message) or INVALID_FIELD.search(message):
        return _find_nearest(fields, _split_path(match[1]))
    for words, name in IMPLIED_FIELDS.items():
        if words in message:
            return _find_nearest(fields, _split_path(name))
    return None


def _find_plain_text(fields: list[Field]) -> int | None:
    is_secret = any(path == ("kind",) and node.value == "Secret" for path, _, node in fields)
    encoded = ("data",) if is_secret else ("binaryData",)
    for path, line, node in fields:
        if path[:1] == encoded and isinstance(node, yaml.ScalarNode):
            if not BASE64.fullmatch(node.value.replace("\n", "")):
                return line
    return None


def _find_nearest(fields: list[Field], steps: list[str]) -> int:
    return max((len(path), line) for path, line, _ in fields if list(path) == steps[: len(path)])[1]


def _find_wrong_type(fields: list[Field], steps: list[str], json_type: str) -> int:
    """Go's decoder leaves out the indexes of lists and the keys of maps, so the type decides."""
    for path, line, node in fields:
        names, tag = [step for step in path if not step.isdecimal()], node.tag.rpartition(":")[2]
        if names[: len(steps)] == steps and JSON_TYPES.get(tag, tag) == json_type:
            return line
    return _find_nearest(fields, steps)


def _is_quantity(node: yaml.Node) -> bool:
    try:
        quantity.parse(node.value if isinstance(node, yaml.ScalarNode) else "")
    except ValueError:
        return False
    return True
