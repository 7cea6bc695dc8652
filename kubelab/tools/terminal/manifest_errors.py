"""Find the mistakes in a manifest, by submitting it to a fork of the cluster.

kubectl decides whether a document is wrong, and the `advice` package finds the line and the remedy.
The editor shows every mistake, and the terminal and Check give the advice for the first.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import islice
from typing import NamedTuple

import yaml

from kubelab.api.clusterlike import ClusterLike
from kubelab.tools.kubectl import commands, python_client
from kubelab.tools.terminal.advice import fields, header, lines, placement, refusals, shapes
from kubelab.tools.terminal.advice.fields import ITEM, Advice, Field

# The editor asks after each pause in typing, so a longer text is left to `kubectl apply`.
MAX_LENGTH, MAX_ERRORS, MAX_MESSAGE_LENGTH = 100_000, 10, 400
# An error is cut to this length if it follows advice.
MAX_ADVISED_LENGTH = 130
NO_LINE = 0
# The API versions of files that configure a tool, and never reach the API server.
TOOL_VERSION = re.compile(r"(.*\.config|kubeadm|audit)\.k8s\.io/|kind\.x-k8s\.io/")
PREAMBLE = re.compile(
    r'\A.*(?:STDIN"?: |cannot be handled as a \w+: |'
    r'patch: Invalid value: "[^"\\]*(?:\\.[^"\\]*)*": )',
    re.S,
)
PATCH_FAILURE = "creating patch with:"
UNKNOWN_KIND = re.compile("no matches for kind|is registered for version|GroupVersion string")
# The editor leaves out Go's types and regular expressions.
INTERNALS = re.compile(
    r" into Go .*| in scheme .*|(?<=invalid map key): .*"
    r"| the regular expression .*|,? regex used for validation .*"
)
# Some errors quote a whole pod template before they give their reason.
LONG_VALUE = re.compile(r"(?<=Invalid value: )\{.{60,}\}(?=: )")


class Mistake(NamedTuple):
    """Something that kubectl refuses, or that it drops without an `error`."""

    # The index of the line, if it is known.
    row: int | None
    error: str
    advice: str = ""
    # The command that the advice asks for.
    command: str = ""
    path: str = ""
    # Everything that kubectl may print for the document, which can be about another mistake in it.
    symptoms: Sequence[str] = ()

    @property
    def line(self) -> int:
        return NO_LINE if self.row is None else self.row + 1

    def format_message(self) -> str:
        """Return the text for the editor."""
        error = INTERNALS.sub("…", LONG_VALUE.sub("{…}", self.error))
        if not self.advice or not error:
            return (self.advice or error)[:MAX_MESSAGE_LENGTH]
        error = error.rpartition("is invalid: ")[2].partition("; if you choose")[0]
        if len(error) > MAX_ADVISED_LENGTH:
            error = f"{error[:MAX_ADVISED_LENGTH].rpartition(' ')[0]}…"
        return f"{self.advice[:MAX_MESSAGE_LENGTH]} ({error})"

    def format_advice(self) -> str:
        """Return the advice with its place."""
        place = f"{self.path}, line {self.line}" if self.line and not self.command else self.path
        return f"{place}: {self.advice[:MAX_MESSAGE_LENGTH]}"


def list_errors(cluster: ClusterLike, text: str, *, replaces: bool) -> list[tuple[int, str]]:
    """Return the line, starting at 1, and the message of each error. Some have NO_LINE."""
    mistakes = islice(_iter_mistakes(cluster, {"": text}, replaces=replaces), MAX_ERRORS)
    return list(dict.fromkeys((mistake.line, mistake.format_message()) for mistake in mistakes))


def find_cause(cluster: ClusterLike, files: Mapping[str, str], stderr: str) -> Mistake | None:
    """Return the first mistake that explains why kubectl has refused some files."""
    stderr = _drop_yaml_line(stderr)
    for mistake in _iter_mistakes(cluster, files, is_refused=True):
        # kubectl introduces the same error differently if it has several to report.
        symptoms = [error.rpartition("is invalid: ")[2] for error in mistake.symptoms]
        if any(_drop_yaml_line(symptom) in stderr for symptom in symptoms):
            return mistake
    return None


def find_repeated_key(files: Mapping[str, str]) -> Mistake | None:
    """Return the first key that replaces an earlier one, which kubectl does not report."""
    for path, first, document in _iter_documents(files):
        with suppress(yaml.YAMLError, RecursionError):
            root = fields.read_document(document)
            if root and (mistake := _find_second_object(root) or _find_second_key(root)):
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
    cluster: ClusterLike,
    files: Mapping[str, str],
    *,
    replaces: bool = False,
    is_refused: bool = False,
) -> Iterator[Mistake]:
    try:
        fork = cluster.fork()
    except (ValueError, TypeError):
        return
    for path, first, document in _iter_documents(files):
        for mistake in _check_document(fork, document, replaces=replaces, is_refused=is_refused):
            yield _place(mistake, path, first)


def _is_manifest(root: Field) -> bool:
    """Tell a manifest from the other YAML that the editor opens, such as a Compose file."""
    kind, version = root.get_text("kind"), root.get_text("apiVersion")
    if kind in ("Config", "Kustomization") or TOOL_VERSION.match(version):
        return False
    return bool(kind or root.find("metadata"))


def _check_document(
    fork: ClusterLike, text: str, *, replaces: bool, is_refused: bool
) -> Iterator[Mistake]:
    try:
        root = fields.read_document(text)
    except (yaml.YAMLError, RecursionError) as error:
        # kubectl ignores what follows the end of a document, so it has the last word.
        output = _submit(fork, "apply", text)
        # It stops at a line that is left of the first one, and then misses the kind.
        if re.search("error converting YAML|document separator|kind not set", output):
            message = _drop_yaml_line(output.partition("\n")[0])
            row, advice = header.find_other_text(text) or lines.advise_on_syntax(text, error)
            yield Mistake(row, message, advice, symptoms=[message])
        return
    if root is None or not (is_refused or _is_manifest(root)):
        return
    if replaces:
        # `kubectl edit` sends a patch, which does not conflict with later writes.
        text = re.sub(r"(?m)^ +resourceVersion: .*", "", text)
    symptoms = messages = _split_messages(_submit(fork, "replace" if replaces else "apply", text))
    kind, name = root.get_text("kind"), root.get_text("metadata", "name")
    misfits = fields.list_misfits(root) if messages else []
    is_vague = misfits or messages == [PATCH_FAILURE] or not (name or kind.endswith("List"))
    if messages and not replaces and is_vague:
        # `apply` needs a name, and the error for its patch does not say which field is wrong.
        messages = _split_messages(_submit(fork, "create", text))
        symptoms = [*symptoms, *messages]
    if second := _find_second_object(root):
        # kubectl has seen a mixture of both objects, so the lines of its errors would mislead.
        mistakes = [second._replace(error="".join(messages[:1]))]
    elif messages and (other := header.find_other_text(text)):
        mistakes = [Mistake(other.row, messages[0], other.text)]
    elif repair := lines.repair_repetition(text, root):
        mistakes = [Mistake(repair.row, "", repair.text)]
    elif misfits:
        mistakes = _explain_misfits(text, misfits, messages)
    else:
        mistakes = _explain_refusal(root, messages) if messages else []
        # If the object is also invalid, the change may be a typo, and deleting it would not help.
        if name and messages and not replaces and all(map(refusals.IMMUTABLE.search, messages)):
            namespace = root.get_text("metadata", "namespace")
            paths = _find_immutable_fields(fork, text, messages)
            advice, command = refusals.advise_on_immutable(kind, name, namespace, paths)
            mistakes = [one._replace(advice=advice, command=command) for one in mistakes]
        if second := _find_second_key(root):
            mistakes.insert(0, second)
    yield from (mistake._replace(symptoms=symptoms) for mistake in mistakes)


def _find_immutable_fields(fork: ClusterLike, text: str, messages: list[str]) -> list[str]:
    """Return the paths of the fields whose change the API server has refused."""
    if not (mutable := refusals.MUTABLE_FIELDS.search(messages[0])):
        causes = filter(None, map(refusals.CAUSE.search, messages))
        return list(dict.fromkeys(cause[1] for cause in causes if cause[1] != "spec"))
    # Only the API server knows the defaults, so the file becomes a new object in another fork.
    fork, specs = fork.fork(), []
    for command in ("get -o json", "delete --wait=false", "create -o json"):
        with python_client.as_administrator():
            status, output, _ = commands.execute(fork, [*command.split(), "-f", "-"], text)
        if status:
            return []
        specs += [json.loads(output)["spec"]] if command.endswith("json") else []
    old, new = specs
    changed = (key for key in {**new, **old} if old.get(key) != new.get(key))
    return [f"spec.{key}" for key in changed if f"'{key}'" not in mutable[1]]


def _explain_misfits(text: str, misfits: list[Field], messages: list[str]) -> list[Mistake]:
    if cause := lines.find_pasted_indentation(text) or header.find_other_kind(misfits[0].root):
        return [Mistake(cause.row, "".join(messages[:1]), cause.text)]
    mistakes: dict[tuple[Field, str], Mistake] = {}
    # The decoder reports only the first wrong type, and then no unknown fields.
    mistyped = [field for field in misfits if not field.is_unknown]
    for field in misfits[:MAX_ERRORS]:
        parent = field.parent or field
        error = f'unknown field "{field.path}"'
        if error not in messages:
            error = "".join(messages[:1]) if mistyped == [field] else ""
        advice = placement.advise_on_name(field, parent) if field.is_unknown else ""
        is_bare_item = field.name == ITEM and re.fullmatch(r"[\w-]+", field.text)
        if is_bare_item or (field.is_map and "items" in field.schema):
            # The author needs the fields of an item, even if a small edit would fit the schema.
            advice = _advise_on_misfit(field, parent)
        if not advice and not mistakes and (repair := lines.repair_misfit(text, field)):
            # The other errors may only follow from this one.
            return [Mistake(repair.row, error, repair.text)]
        advice = advice or _advise_on_misfit(field, parent)
        mistakes.setdefault((parent, advice), Mistake(field.row, error, advice))
    return list(mistakes.values())


def _advise_on_misfit(field: Field, parent: Field) -> str:
    if field.is_unknown:
        return placement.advise_on_unknown(field, parent)
    if field.children and fields.is_open_map(parent.schema):
        if advice := placement.advise_on_place(field, parent, max_levels=0):
            return advice
    if advice := placement.advise_on_missing_list(field):
        return advice
    name = parent.name if field.name == ITEM else field.name
    return shapes.advise_on_shape(field, name, field.schema)


def _explain_refusal(root: Field, messages: list[str]) -> list[Mistake]:
    has_header = all(root.get_text(name)[:1].isalpha() for name in header.HEADER)
    is_unknown = not root.schema and not root.find("items") and UNKNOWN_KIND.search(messages[0])
    if not has_header or is_unknown:
        row, advice = header.advise_on_header(root)
        return [Mistake(row, messages[0], advice)]
    if split := refusals.find_split_item(root):
        return [Mistake(split.row, "", split.text)]
    mistakes: dict[Advice, Mistake] = {}
    # A workload narrows the values that any pod may have, in a second error for the same field.
    narrowest = {message.partition("supported values")[0]: message for message in messages}
    for message in islice(narrowest.values(), MAX_ERRORS):
        row, advice = refusals.advise(root, message)
        mistakes.setdefault(Advice(row, advice or message), Mistake(row, message, advice))
    # An error without advice often follows from another, as when a default copies a wrong value.
    return sorted(mistakes.values(), key=lambda mistake: not mistake.advice)


def _list_repeated_keys(node: yaml.Node) -> list[yaml.ScalarNode]:
    seen, repeated = set(), []
    for key, _ in node.value if isinstance(node, yaml.MappingNode) else ():
        if isinstance(key, yaml.ScalarNode) and key.value != "<<":
            if key.value in seen:
                repeated.append(key)
            seen.add(key.value)
    return repeated


def _find_second_object(root: Field) -> Mistake | None:
    repeated = _list_repeated_keys(root.node)
    if not any(key.value == "kind" for key in repeated):
        return None
    advice = "A second object begins here, so put a line with --- above it."
    if not any(key.value in ("apiVersion", "metadata") for key in repeated):
        # A reference to another object has a kind too.
        advice = "This kind replaces an earlier one. Indent it under its field, such as roleRef."
    return Mistake(repeated[0].start_mark.line, "", advice)


def _find_second_key(root: Field) -> Mistake | None:
    for field in root.walk():
        for key in _list_repeated_keys(field.node):
            is_item = field.name == ITEM
            remedy = "Merge them, or begin a new item with a dash." if is_item else "Merge them."
            advice = f"This {key.value} replaces an earlier one. {remedy}"
            return Mistake(key.start_mark.line, "", advice)
    return None


def _submit(fork: ClusterLike, verb: str, text: str) -> str:
    """Return kubectl's error. This is no dry run, because a later document may need this one."""
    with python_client.as_administrator():
        status, _, output = commands.execute(fork, [verb, "-f", "-"], text)
    output = re.sub(r"(?m)^(Warning|kubelab): .*\n", "", output)
    return PREAMBLE.sub("", output).strip() if status else ""


def _split_messages(output: str) -> list[str]:
    unknown = [match[0] for match in refusals.UNKNOWN_FIELD.finditer(output)]
    return unknown or re.findall(r"(?m)^\* (.*)", output) or output.splitlines()[:1]


def _drop_yaml_line(output: str) -> str:
    return re.sub(r"yaml: (line \d+: )?", "", output)
