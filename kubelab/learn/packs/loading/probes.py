"""Parse the checks of a pack.

Every check has exactly one type, such as `wait`, `kubectl` or `curl`, and each type has its own
options. This module validates them, and `checks.py` runs them.

See also: `docs/reference/packs.md`.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from functools import partial
from typing import Any

from kubelab.api import quantity
from kubelab.api.formats import jsonpath
from kubelab.api.regexp.machine import RegexpError, compile_regexp
from kubelab.learn.packs.items import CheckSpec, Report
from kubelab.learn.packs.loading import scripts
from kubelab.learn.packs.loading.fields import Fields
from kubelab.learn.packs.loading.source import LocatedMapping, PackError, Scalar
from kubelab.network.headers import normalize_names

OUTPUT_FIELDS = ("says", "matches", "lacks", "count", "least", "most", "fails")
# The check types and their options.
CHECK_TYPES: dict[str, tuple[str, ...]] = {
    "wait": ("within",),
    "kubectl": OUTPUT_FIELDS,
    "ssh": OUTPUT_FIELDS,
    "etcdctl": OUTPUT_FIELDS,
    "result": OUTPUT_FIELDS,
    "shows": ("lacks", "count"),
    "access": ("can", "cannot", "limit"),
    "curl": ("from", "gives", "times", "headers", "certificate"),
    "same": (),
    "only": (),
    "answer": (),
    "always_ready": ("pods",),
    "not_forced": (),
    "failed_requests": ("last",),
    "rebuild": (),
}
# The options that every type of check accepts.
SHARED = ("after", "for", "points")
FIELDS = (
    *CHECK_TYPES,
    *dict.fromkeys(name for more in CHECK_TYPES.values() for name in more),
    *SHARED,
)
# The ways in which a request can fail, with curl's exit code for each.
CURL_EXIT_CODES = {"refused": "(7)", "timeout": "(28)", "unknown": "(6)"}
WITHIN_SECONDS = 60
MAX_ACCESS_WORDS = 20
# One kind of object. Other flags of `kubectl get` would change the output that is read.
_REPORT_TARGET = r"\w[\w./-]*(?: \w[\w.:-]*)?(?: -[ln] [\w./=!,-]+)*"
# The namespace of `wait` and `same` can stand before or after the object, or at the end.
_NAMESPACE_FLAG = r"(?:-n[= ]?|--namespace[= ]) *(?P<namespace>[a-z0-9][a-z0-9-]*)"
_NAMESPACE_PLACES = (
    rf"(?P<before>(?:\S+ +)?){_NAMESPACE_FLAG}(?P<after> .*|)",
    rf"(?P<before>.* ){_NAMESPACE_FLAG}(?P<after>)",
)


def parse_check(fields: Fields) -> CheckSpec:
    """Parse the type and options of a check. Raises `PackError` if they are invalid."""
    types = [name for name in CHECK_TYPES if name in fields.table]
    if len(types) != 1:
        problem = "has no type" if not types else f"has {len(types)} types ({', '.join(types)})"
        raise PackError(
            fields.file,
            fields.table.line,
            f"{fields.what} {problem}: use exactly one of {', '.join(CHECK_TYPES)}",
        )
    (kind,) = types
    for name in fields.table:
        owners = [check_type for check_type, more in CHECK_TYPES.items() if name in more]
        if owners and kind not in owners:
            problem = f"`{name}` is an option of `{owners[0]}` and cannot be used with `{kind}`"
            raise PackError(fields.file, name.line, problem)
    return READERS[kind](fields)


def parse_reports(fields: Fields) -> tuple[Report, ...]:
    """Parse the entries of `report`, such as `pods -l app=web {STATUS} {NODE}`."""
    reports = []
    for text in fields.get_strings("report"):
        match = re.fullmatch(rf"({_REPORT_TARGET})((?:\s*\{{[^{{}}]+\}})*)", text.strip())
        names = re.findall(r"\{([^{}]+)\}", match[2]) if match else []
        paths = [name for name in names if name.startswith(".")]
        if not match or not (paths == names or all(map(str.isupper, names))):
            message = (
                "`report` must name objects of one kind, with no flags but -l and -n, "
                "and optionally either columns or JSONPaths, "
                "such as `pods -l app=web {STATUS}` or `service web {.spec.selector}`"
            )
            raise fields.build_error("report", message)
        for path in paths:
            try:
                jsonpath.find_values(path, {})
            except ValueError as error:
                raise fields.build_error("report", f"`{path}`: {error}") from None
        reports.append(Report(parse_command(fields, text.with_text(match[1])), tuple(names)))
    return tuple(reports)


def parse_each(fields: Fields) -> str:
    """Return the words of `each`, which may come from `$(kubectl …)`."""
    if "each" not in fields.table:
        return ""
    if not any("$each" in step.rest for step in fields.get_script("after").steps):
        raise fields.build_error("each", "`each` needs an `after` script that uses `$each`")
    return parse_command(fields, fields.get_string("each"))


def _fold_namespace(text: str, *, needs_expression: bool = False) -> str:
    """Turn `deployment/web -n shop …` into `deployment/shop/web …`.

    A text with no such reading is returned unchanged, because released packs must still load.
    """
    matches = (re.fullmatch(place, text.strip()) for place in _NAMESPACE_PLACES)
    flag = next(filter(None, matches), None)
    if flag is None:
        return text
    what, _, expression = (flag["before"] + flag["after"].lstrip()).strip().partition(" ")
    kind, *parts = what.split("/")
    is_conflict = parts[:-1] not in ([], [flag["namespace"]])
    if not parts or is_conflict or (needs_expression and not expression):
        return text
    return f"{kind}/{flag['namespace']}/{parts[-1]} {expression}".strip()


def _parse_wait(fields: Fields) -> CheckSpec:
    text = _fold_namespace(fields.get_string("wait"), needs_expression=True)
    if len(text.split()) < 2 or "/" not in text.split()[0]:
        raise fields.build_error(
            "wait",
            "`wait` must name an object and a condition, "
            "such as `deployment/web condition=Available`",
        )
    return CheckSpec("wait", str(text), {"within": fields.get_seconds("within", WITHIN_SECONDS)})


def _parse_kubectl(fields: Fields) -> CheckSpec:
    return CheckSpec(
        "kubectl", parse_command(fields, fields.get_string("kubectl")), _get_expected_output(fields)
    )


def _parse_program(fields: Fields, word: str) -> CheckSpec:
    text = fields.get_string(word)
    steps = scripts.parse(text.with_text(f"{word} {text.strip()}"), fields.file).steps
    if len(steps) != 1:
        message = f"`{word}` must be a single command; put any others in `after`"
        raise fields.build_error(word, message)
    return CheckSpec(word, steps[0].rest, _get_expected_output(fields))


def _parse_result(fields: Fields) -> CheckSpec:
    return CheckSpec("result", fields.get_int("result", 1, most=500), _get_expected_output(fields))


def _parse_shows(fields: Fields) -> CheckSpec:
    for name in ("after", "for"):
        if name in fields.table:
            raise fields.build_error(name, f"`shows` takes no `{name}`; add to `evidence` instead")
    validate_pattern(fields, "shows")
    wants = {"matches": str(fields.get_string("shows")), **_get_expected_output(fields)}
    return CheckSpec("shows", "", wants)


def _parse_access(fields: Fields) -> CheckSpec:
    subject = parse_command(fields, fields.get_string("access"))
    if not subject.startswith("--as"):
        raise fields.build_error(
            "access", "`access` must be impersonation flags, such as `--as=ann`"
        )
    wants = {
        name: fields.get_strings(name) for name in CHECK_TYPES["access"] if name in fields.table
    }
    if not wants:
        raise fields.build_error(
            "access", "`access` needs at least one of `can`, `cannot` and `limit`"
        )
    for name, entries in wants.items():
        for entry in entries:
            if not 2 <= len(entry.split()) <= 3:
                message = (
                    f"each entry of `{name}` must be verbs, resources and an optional namespace, "
                    f"such as `get,list pods shop`, got `{entry}`. "
                    "Inside square brackets, put quotes around each entry"
                )
                raise fields.build_error(name, message)
            if sum(1 + part.count(",") for part in entry.split()) > MAX_ACCESS_WORDS:
                message = f"an entry of `{name}` can have at most {MAX_ACCESS_WORDS} words"
                raise fields.build_error(name, message)
    return CheckSpec("access", subject, {name: tuple(map(str, wants[name])) for name in wants})


def _get_expected_output(fields: Fields) -> dict[str, Any]:
    wants: dict[str, Any] = {}
    for name in OUTPUT_FIELDS:
        if name not in fields.table:
            continue
        if name == "count":
            wants[name] = fields.get_int(name, 0, 0)
        elif name in ("least", "most"):
            wants[name] = _parse_amount(fields, name)
        else:
            wants[name] = str(fields.get_string(name, ""))
        if name in ("matches", "lacks"):
            validate_pattern(fields, name)
    return wants


def parse_command(fields: Fields, text: Scalar) -> str:
    """Validate a kubectl command and return its arguments. The word `kubectl` is optional."""
    text = text.with_text(text.removeprefix("kubectl ").strip())
    steps = scripts.parse(text.with_text(f"kubectl {text}"), fields.file).steps
    if len(steps) != 1:
        raise PackError(
            fields.file, text.line, "a check runs one command; put any others in `after`"
        )
    return steps[0].rest


def parse_number(text: str) -> float:
    """Parse a number or a Kubernetes quantity such as `500m`. Raises `ValueError`."""
    try:
        return float(text)
    except ValueError:
        return float(quantity.parse(text))


def _parse_amount(fields: Fields, name: str) -> float:
    try:
        return parse_number(str(fields.get_string(name)))
    except ValueError:
        raise fields.build_error(
            name, f"`{name}` must be a number or a quantity, such as `3` or `500m`"
        ) from None


def validate_pattern(fields: Fields, name: str) -> None:
    """Raise `PackError` if a field is not a valid regular expression."""
    try:
        compile_regexp(f"(?s){fields.get_string(name)}")
    except RegexpError as error:
        raise fields.build_error(name, f"`{name}`: {error}") from None


def _parse_curl(fields: Fields) -> CheckSpec:
    url = str(fields.get_string("curl"))
    if "://" not in url:
        raise fields.build_error("curl", f"`curl` must be a URL, such as `http://{url}/`")
    gives = fields.get_string("gives", "200")
    if not gives.isdecimal() and gives not in CURL_EXIT_CODES:
        validate_pattern(fields, "gives")
    wants: dict[str, object] = {"from": str(fields.get_string("from")), "gives": str(gives)}
    if "headers" in fields.table:
        headers = fields.table["headers"]
        if not isinstance(headers, LocatedMapping) or not all(
            isinstance(one, Scalar) for one in headers.values()
        ):
            raise fields.build_error(
                "headers", "`headers` must be a mapping, as in `{Host: a.test}`"
            )
        wants["headers"] = normalize_names((str(key), str(one)) for key, one in headers.items())
    if "certificate" in fields.table:
        if not url.startswith("https://"):
            raise fields.build_error("certificate", "`certificate` needs an https:// URL")
        wants["certificate"] = str(fields.get_string("certificate"))
    return CheckSpec("curl", url, wants | {"times": fields.get_int("times", 1, most=200)})


def _parse_same(fields: Fields) -> CheckSpec:
    rows = []
    for text in fields.get_strings("same"):
        what, _, path = _fold_namespace(text).partition(" ")
        if not 2 <= len(what.split("/")) <= 3:
            raise fields.build_error(
                "same",
                "`same` must name an object and, optionally, a namespace and a JSONPath, "
                "such as `service/web -n shop {.spec.clusterIP}`",
            )
        try:
            jsonpath.compile_template(path.strip() or "{}", allow_missing=True)
        except ValueError as error:
            raise fields.build_error("same", f"`{path.strip()}`: {error}") from None
        rows.append((what, path.strip()))
    return CheckSpec("same", tuple(rows))


def _parse_only(fields: Fields) -> CheckSpec:
    texts = fields.get_strings("only")
    for text in texts:
        if not 1 <= text.count("/") <= 2:
            message = (
                f"`only` must list objects such as `service/web` or `pod/shop/cart`, got `{text}`"
            )
            raise fields.build_error("only", message)
    return CheckSpec("only", tuple(map(str, texts)))


def _parse_answer(fields: Fields) -> CheckSpec:
    value = fields.table["answer"]
    if not isinstance(value, LocatedMapping):
        return CheckSpec("answer", "", {"says": str(fields.get_string("answer"))})
    inner = Fields(fields.file, value, ("kubectl", "word"), "`answer`")
    word = inner.get_int("word", 1, most=1000)
    return CheckSpec("answer", parse_command(inner, inner.get_string("kubectl")), {"word": word})


def _parse_always_ready(fields: Fields) -> CheckSpec:
    selector = str(fields.get_string("always_ready"))
    if "=" not in selector:
        message = "`always_ready` must be a label selector, such as `app=web` or `shop/app=web`"
        raise fields.build_error("always_ready", message)
    return CheckSpec("always_ready", selector, {"pods": fields.get_int("pods", 1)})


def _parse_not_forced(fields: Fields) -> CheckSpec:
    pod = str(fields.get_string("not_forced"))
    if not pod.startswith("pod/") or pod.count("/") > 2:
        message = "`not_forced` must name a pod, such as `pod/db-0` or `pod/shop/db-0`"
        raise fields.build_error("not_forced", message)
    return CheckSpec("not_forced", pod)


def _parse_failed_requests(fields: Fields) -> CheckSpec:
    percent = fields.get_string("failed_requests")
    if not re.fullmatch(r"[0-9]{1,2}%", percent):
        message = "`failed_requests` must be the largest share that may fail, such as `1%`"
        raise fields.build_error("failed_requests", message)
    return CheckSpec("failed_requests", int(percent[:-1]), {"last": fields.get_seconds("last", 0)})


def _parse_rebuild(fields: Fields) -> CheckSpec:
    return CheckSpec("rebuild", str(fields.get_string("rebuild")))


READERS: dict[str, Callable[[Fields], CheckSpec]] = {
    "wait": _parse_wait,
    "kubectl": _parse_kubectl,
    "ssh": partial(_parse_program, word="ssh"),
    "etcdctl": partial(_parse_program, word="etcdctl"),
    "result": _parse_result,
    "shows": _parse_shows,
    "access": _parse_access,
    "curl": _parse_curl,
    "same": _parse_same,
    "only": _parse_only,
    "answer": _parse_answer,
    "always_ready": _parse_always_ready,
    "not_forced": _parse_not_forced,
    "failed_requests": _parse_failed_requests,
    "rebuild": _parse_rebuild,
}
