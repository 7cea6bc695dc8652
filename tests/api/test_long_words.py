"""Scanning a long word of a user's text takes memory in proportion to its size.

Python's `re` keeps about 100 bytes for each repetition of a group, so a pattern must not repeat a
group for each character.
"""

import importlib
import tracemalloc

import pytest

from kubelab.api.formats import manifests
from kubelab.node.programs import nginx_config
from kubelab.node.programs.shell.commands import awk_parser

pytestmark = pytest.mark.native

SIZE = 200_000
MAX_BYTES_PER_CHARACTER = 20
WORD = "a" * SIZE
SHELL = "node.programs.shell.commands"


def measure_peak(function, *arguments):
    tracemalloc.start()
    try:
        return function(*arguments), tracemalloc.get_traced_memory()[1] / SIZE
    finally:
        tracemalloc.stop()


@pytest.mark.parametrize("unit", ["aa", "a:", ":a"])
@pytest.mark.parametrize("form", ["key: %s\n", "{key: %s}\n", "key: '%s'\n", 'key: "%s"\n'])
def test_a_long_value_in_a_manifest(form, unit):
    value = f"x{unit * (SIZE // 2)}x"
    documents, peak = measure_peak(manifests.load_documents, "# A comment\n" + form % value)
    assert documents == [{"key": value}]
    assert peak < MAX_BYTES_PER_CHARACTER


@pytest.mark.parametrize(
    ("module", "name", "form"),
    [
        ("api.cel.cel", "_TOKEN", '"%s"'),
        ("api.cel.cel", "_TOKEN", "'''%s'''"),
        ("learn.packs.loading.scripts", "_BALANCED", 'echo %s "b"'),
        ("node.programs.custom.dockerfile", "_VARIABLE", "${NAME:-%s}"),
        ("node.programs.nginx_config", "_TOKEN", "%s"),
        ("node.programs.nginx_config", "_TOKEN", "'%s'"),
        (f"{SHELL}.awk_parser", "_TOKEN", '"%s"'),
        (f"{SHELL}.awk_parser", "_REGEX", "/%s/"),
        (f"{SHELL}.jq.input_errors", "STRING", '"%s"'),
        ("sim.host.storage", "_BACKSLASH", '"%s"'),
        ("tools.etcdctl.requests", "COMPARISON", 'value("key") = "%s"'),
        ("tools.kubectl.commands", "_WORD", "--from-literal=key=%s"),
        ("tools.kubectl.commands", "_WORD", '"%s"'),
        ("tools.kubectl.printers.go_template", "_TOKEN", '"%s"'),
        ("tools.terminal.manifest_errors", "PREAMBLE", 'patch: Invalid value: "%s": '),
    ],
)
def test_a_long_word_in_other_languages(module, name, form):
    pattern = getattr(importlib.import_module(f"kubelab.{module}"), name)
    match, peak = measure_peak(pattern.match, form % WORD)
    assert match[0] == form % WORD
    assert peak < MAX_BYTES_PER_CHARACTER


def test_an_unclosed_quote_before_many_backslashes_is_reported():
    _, error = nginx_config.parse_config("events {}\nroot '" + "\\" * 200, "nginx.conf")
    assert "unexpected end of file" in error


def test_an_unclosed_awk_pattern_with_many_brackets_is_scanned():
    assert awk_parser.tokenize("/" + "[0-9]" * 60 + " {print}")[:2] == ["/", "["]
    assert awk_parser.tokenize("/[/]a[/ {print}")[0] == "/[/]a[/"
