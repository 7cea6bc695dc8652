"""sed, as people change files with it."""

import pytest

from kubelab.node.programs.shell.commands import sed

pytestmark = pytest.mark.slow

TEXT = "spec:\n  - kube\n  - --a=1\n  - --b=2\nend\n"


def apply_commands(text, commands, quiet=False):
    return sed._SedRun(commands, quiet=quiet).feed(text, is_complete=True)


@pytest.mark.parametrize(
    ("script", "expected"),
    [
        ("/--a=/d", "spec:\n  - kube\n  - --b=2\nend\n"),
        ("2,4d", "spec:\nend\n"),
        ("/kube/,/--b/d", "spec:\nend\n"),
        ("$d", "spec:\n  - kube\n  - --a=1\n  - --b=2\n"),
        ("/- kube$/a\\  - --c=3", "spec:\n  - kube\n  - --c=3\n  - --a=1\n  - --b=2\nend\n"),
        ("/end/i last", "spec:\n  - kube\n  - --a=1\n  - --b=2\nlast\nend\n"),
        ("/--/!d;s/--\\(.\\)=\\(.\\)/\\2 & \\1/", "  - 1 --a=1 a\n  - 2 --b=2 b\n"),
        ("1c new\n2,$d", "new\n"),
        ("s#  - ##g;2q", "spec:\nkube\n"),
        ("/a=/s/1/9/", "spec:\n  - kube\n  - --a=9\n  - --b=2\nend\n"),
    ],
)
def test_sed_commands_match_gnu_sed(script: str, expected: str) -> None:
    assert apply_commands(TEXT, sed.parse(script)) == expected


def test_quiet_flag_prints_only_explicit_lines() -> None:
    assert apply_commands(TEXT, sed.parse("2,3p"), quiet=True) == "  - kube\n  - --a=1\n"
    assert apply_commands("a+b\n", sed.parse("s/a+/x/")) == "xb\n"
    assert apply_commands("aab\n", sed.parse("s/a+/x/", extended=True)) == "xb\n"
