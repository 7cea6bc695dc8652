"""Find the errors of a manifest for the editor, by submitting it to a fork of the cluster.

kubectl's errors name a field, such as `spec.containers[0].image`. The result has the line of that
field, or of its nearest ancestor if the field is missing.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import islice

import yaml

from kubelab.api import quantity
from kubelab.api.clusterlike import ClusterLike
from kubelab.tools.kubectl import commands

# The editor asks after each pause in typing, so a longer text is left to `kubectl apply`.
MAX_LENGTH, MAX_ERRORS, MAX_MESSAGE_LENGTH = 100_000, 10, 400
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
WRONG_TYPE = re.compile(r"cannot unmarshal (\w+).* into Go struct field \w*\.(\S+) of type (\S+)")
INVALID_FIELD = re.compile(r"(?:^|is invalid: \[?)([a-z][\w./\[\]-]*): [A-Z]")
CONFLICT = "the object has been modified"
# The errors that concern a field without naming it.
IMPLIED_FIELDS = {
    "no matches for kind": "apiVersion",
    'namespaces "': "metadata.namespace",
    CONFLICT: "metadata.resourceVersion",
    "error validating data": "",
}
JSON_TYPES = {"str": "string", "int": "number", "float": "number", "map": "object", "seq": "array"}

# A field's path, the index of its line in the document, and its value.
Field = tuple[Sequence[str], int, yaml.Node]


def list_errors(cluster: ClusterLike, text: str, *, replaces: bool) -> list[tuple[int, str]]:
    """Return the line, starting at 1, and the message of each error. Some have NO_LINE."""
    if len(text) > MAX_LENGTH:
        return []
    try:
        fork = cluster.fork()
    except (ValueError, TypeError):
        return []
    errors, first = [], 1
    # kubectl says neither which document is wrong, nor where that document begins.
    for document in re.split(r"(?m)^---(?=\s|$)", text.removeprefix("\ufeff")):
        for index, message in _check_document(fork, document, replaces=replaces):
            line = NO_LINE if index is None else first + index
            errors.append((line, message[:MAX_MESSAGE_LENGTH]))
        first += document.count("\n")
    return sorted(dict.fromkeys(errors), key=lambda error: error[0])[:MAX_ERRORS]


def _check_document(
    fork: ClusterLike, text: str, *, replaces: bool
) -> Iterator[tuple[int | None, str]]:
    try:
        root = yaml.compose(text, yaml.SafeLoader)
        fields = (
            list(islice(_iter_fields(root, (), root.start_mark.line), MAX_NODES)) if root else []
        )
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
    for message in _split_messages(output):
        yield _find_line(fields, message), message + _advise(message)


def _submit(fork: ClusterLike, verb: str, text: str) -> str:
    """Return kubectl's error. This is no dry run, because a later document may need this one."""
    status, _, output = commands.execute(fork, [verb, "-f", "-"], text)
    output = re.sub(r"(?m)^(Warning|kubelab): .*\n", "", output)
    return PREAMBLE.sub("", output).strip() if status else ""


def _split_messages(output: str) -> list[str]:
    unknown = [match[0] for match in UNKNOWN_FIELD.finditer(output)]
    return unknown or re.findall(r"(?m)^\* (.*)", output) or output.splitlines()[:1]


def _advise(message: str) -> str:
    """Return a sentence to append to the errors that beginners find hard to read."""
    if message in ('unknown field "spec.containers"', 'unknown field "spec.volumes"'):
        return ". This field of a pod belongs under template.spec, so check its indentation."
    if message.startswith("unknown field"):
        parent = message.split('"')[1].rpartition(".")[0]
        place = f"under {parent}" if parent else "at the top level"
        return f". Check its spelling, and its indentation, which puts it {place}."
    if CONFLICT in message:
        return ". Delete the resourceVersion line before you next apply this file."
    if "quantities must match" in message:
        return ". Write an amount such as 100m or 128Mi."
    if not (match := WRONG_TYPE.search(message)):
        return ""
    given, _, wanted = match.groups()
    if given == "object" and "ServiceSpec.spec.selector" in message:
        return ". A Service lists its labels directly under selector, without matchLabels."
    if wanted.startswith("[]"):
        return ". This field is a list, so each item begins with a dash and a space."
    if given == "array":
        return ". This field is not a list, so remove the dash."
    if wanted == "string" and given != "object":
        return ". Put the value in quotes."
    if wanted in ("int32", "int64"):
        return ". Write a whole number, without quotes."
    return ". Write key: value, with a space after the colon." if "map[" in wanted else ""


def _describe_syntax_error(text: str, error: Exception, output: str) -> tuple[int | None, str]:
    message = re.sub(r"yaml: (line \d+: )?", "", output.partition("\n")[0])
    if not isinstance(error, yaml.MarkedYAMLError) or error.problem_mark is None:
        return None, message
    context = error.context or ""
    # An unfinished key, quote or bracket is only noticed further down.
    if error.context_mark and re.search("simple key|quoted|flow", context):
        advice = ". A key needs a colon and a space after it." if "simple key" in context else ""
        return error.context_mark.line, message + advice
    mark = error.problem_mark
    if text[mark.index : mark.index + 1] == "\t":
        return mark.line, f"{message}. Indent with spaces, not tabs."
    return mark.line, f"{message}. Check the indentation and colons here and on the line above."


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
