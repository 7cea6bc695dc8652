"""Print objects as JSON, YAML, names or templates, exactly as kubectl does.

Keys are sorted, and managed fields are omitted unless requested. YAML is written by
`kubelab/api/formats/yamltext.py`.

Upstream: k8s.io/cli-runtime/pkg/printers and sigs.k8s.io/yaml.
"""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from typing import Any

from kubelab.api.formats import bodies, jsonpath
from kubelab.api.formats.yamltext import to_yaml as to_yaml
from kubelab.api.objects import Obj, get, name_of, without
from kubelab.api.protobuf.declared import order_fields
from kubelab.tools.kubectl import filesystem
from kubelab.tools.kubectl.errors import make_command_error
from kubelab.tools.kubectl.printers import go_template

RAW_STREAM = "the built-in kubectl cannot follow a stream with --raw; use get -w or logs -f"
FORMATS = (
    "go-template",
    "go-template-file",
    "json",
    "jsonpath",
    "jsonpath-as-json",
    "jsonpath-file",
    "kyaml",
    "name",
    "template",
    "templatefile",
    "yaml",
)
# Formats that only `kubectl get` supports.
TABLES = ("custom-columns", "custom-columns-file", "wide")


def to_json(value: Any) -> str:
    """Serialize as JSON with four-space indentation, sorted keys and HTML escaping."""
    text = json.dumps(value, indent=4, sort_keys=True, ensure_ascii=False)
    return _escape_html(text)


def format_json_as_sent(value: Any, indent: int = 4) -> str:
    """Serialize as indented JSON, with `kind` first and the fields in Go's declaration order."""
    if isinstance(value, dict) and "kind" in value:
        head = {key: value[key] for key in ("kind", "apiVersion") if key in value}
        value = order_fields(value) if "metadata" in value else {**head, **value}
    return _escape_html(json.dumps(value, indent=indent, ensure_ascii=False))


def compact_json(value: Any, *, sort: bool = True) -> str:
    """Serialize as single-line JSON, as Go does."""
    text = json.dumps(value, separators=(",", ":"), sort_keys=sort, ensure_ascii=False)
    return _escape_html(text)


def _escape_html(text: str) -> str:
    for character, escape in (("<", "\\u003c"), (">", "\\u003e"), ("&", "\\u0026")):
        text = text.replace(character, escape)
    return text


# Words that YAML would not parse as strings.
_AMBIGUOUS = ("y", "n", "t", "f", "yes", "no", "on", "off", "true", "false", "null", "~")


def to_kyaml(value: Any, indent: str = "") -> str:
    """Serialize as KYAML, a strict flow-style subset of YAML. Field order is preserved."""
    inner = indent + "  "
    if isinstance(value, dict):
        if not value:
            return "{}"
        rows = [f"{inner}{_format_key(key)}: {to_kyaml(value[key], inner)},\n" for key in value]
        return "{\n" + "".join(rows) + indent + "}"
    if isinstance(value, list):
        if not value:
            return "[]"
        if all(isinstance(item, (dict, list)) for item in value):
            return "[" + ", ".join(to_kyaml(item, indent) for item in value) + "]"
        return (
            "[\n" + "".join(f"{inner}{to_kyaml(item, inner)},\n" for item in value) + indent + "]"
        )
    if isinstance(value, str) and "\n" in value:
        return _fold_string(value, inner)
    return json.dumps(value, ensure_ascii=False)


def _fold_string(text: str, indent: str) -> str:
    """Quote a multiline string for KYAML, with each line of the text on a line of its own."""
    rows = ['"']
    for line in re.findall(r"[^\n]*\n|[^\n]+", text):
        quoted = "\t".join(json.dumps(part, ensure_ascii=False)[1:-1] for part in line.split("\t"))
        # YAML drops the indentation of a folded line, so leading whitespace must be escaped.
        rows.append(indent + ("\\" if line[0] in " \t" else " ") + quoted)
    return "\\\n".join([*rows, f'{indent}"'])


def _format_key(key: str) -> str:
    plain = key[:1].isalpha() and all(c.isalnum() or c in "-_./" for c in key)
    return key if plain and key.lower() not in _AMBIGUOUS else json.dumps(key, ensure_ascii=False)


def without_managed_fields(obj: Obj) -> Obj:
    """Return an object or List without managedFields."""
    if "items" in obj:
        return Obj({**obj, "items": [without_managed_fields(item) for item in obj["items"]]})
    if get(obj, "metadata", "managedFields") is None:
        return obj
    return without(obj, ("metadata", "managedFields"))  # type: ignore[no-any-return]


def render(
    obj: Obj, form: str, *, managed: bool = False, missing: bool = True, as_sent: bool = False
) -> str:
    """Render an object or List in an `-o` format. Raises CommandError if the format is unknown.

    Set `as_sent` for typed objects, whose JSON fields are in declaration order.
    """
    name, equals, template = form.partition("=")
    shown = obj if managed else without_managed_fields(obj)
    if name == "json" and not equals:
        return (format_json_as_sent(shown) if as_sent else to_json(shown)) + "\n"
    if name == "yaml" and not equals:
        return to_yaml(shown)
    if name == "kyaml" and not equals:
        plain = json.loads(format_json_as_sent(shown) if as_sent else to_json(shown))
        return f"---\n{to_kyaml(plain)}\n"
    if name in ("jsonpath", "jsonpath-as-json", "jsonpath-file"):
        return _render_jsonpath(obj, name, template, missing)
    if name in ("go-template", "template", "go-template-file", "templatefile"):
        if name.endswith("file"):
            template = _read_template(template)
        return go_template.render(template, obj, missing=missing)
    raise build_unknown_format_error(form)


def build_unknown_format_error(form: str, more: Sequence[str] = ()) -> Exception:
    """Return the error for an unknown format. `more` lists the command's additional formats."""
    return make_command_error(
        f'unable to match a printer suitable for the output format "{form}", allowed formats are: '
        f"{','.join(sorted((*FORMATS, *more)))}"
    )


def _read_template(path: str) -> str:
    try:
        return filesystem.read_file(path).decode()
    except OSError:
        raise make_command_error(
            f"error reading template {path}, open {path}: no such file or directory"
        ) from (None)


def _render_jsonpath(obj: Obj, name: str, template: str, missing: bool) -> str:
    if name == "jsonpath-file":
        template = _read_template(template)
    if not template:
        raise make_command_error("template format specified but no template given")
    try:
        compiled = jsonpath.compile_template(template, allow_missing=missing)
    except jsonpath.JSONPathError as error:
        raise make_command_error(f"error parsing jsonpath {template}, {error}") from None
    try:
        if name == "jsonpath-as-json":
            return to_json(jsonpath.find_results(template, obj)) + "\n"
        return compiled.execute(obj)
    except jsonpath.JSONPathError as error:
        raise make_command_error(
            f"error executing jsonpath {jsonpath.format_go_syntax(template)}: Error executing "
            "template: "
            f"{error}. Printing more information for debugging the template:\n"
            f"\ttemplate was:\n\t\t{template}\n"
            f"\tobject given to jsonpath engine was:\n\t\t{jsonpath.format_go_syntax(obj)}\n\n\n"
        ) from None


# Commands that separate their YAML documents with `---`.
MULTI_DOCUMENT_COMMANDS = ("auth", "cluster-info", "create", "get", "replace", "run", "set")


def print_result(session: Any, obj: Obj, shown: str, verb: str, *, as_sent: bool = False) -> None:
    """Print the result of a write: a line such as `pod/web created`, a name or the object."""
    form = session.flags.get_string("output")
    if shown.endswith("/"):
        shown += "<unknown>"
    if not form:
        session.print(f"{shown} {verb}")
    elif form == "name":
        session.print(shown or name_of(obj))
    else:
        print_object(session, obj, form, as_sent=as_sent)


def format_raw(answer: Any, path: str) -> str:
    """Return a response body as the server sent it. Raises CommandError for a stream."""
    if hasattr(answer, "cancel"):
        answer.cancel()
        raise make_command_error(RAW_STREAM)
    if isinstance(answer, bytes):
        return answer.decode(errors="replace")
    return answer if isinstance(answer, str) else bodies.encode_response(answer, path)


def print_object(session: Any, obj: Obj, form: str, *, as_sent: bool = False) -> None:
    """Print an object, with a separator before each additional YAML document."""
    text = render(
        obj,
        form,
        managed=session.flags.on("show-managed-fields"),
        as_sent=as_sent,
        missing=session.flags.on("allow-missing-template-keys", True),
    )
    if form == "yaml" and session.flags.command.split()[0] in MULTI_DOCUMENT_COMMANDS:
        text = f"---\n{text}" if session.documents else text
        session.documents += 1
    session.out.append(text)
