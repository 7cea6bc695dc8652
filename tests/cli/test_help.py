"""`kubelab --help` lists every command in a group."""

import re
from contextlib import suppress

import pytest

from kubelab.cli.main import main
from kubelab.cli.overview import COMMANDS


def read_help(capsys, *command):
    with suppress(SystemExit):
        main([*command, "--help"])
    return capsys.readouterr().out


@pytest.fixture(autouse=True)
def _no_colors(monkeypatch):
    monkeypatch.setenv("PYTHON_COLORS", "0")


def test_every_command_that_the_parser_accepts_is_listed_once(capsys):
    with pytest.raises(SystemExit, match="2"):
        main(["unknown"])
    accepted = re.findall(r"[\w-]+", capsys.readouterr().err.partition("choose from")[2])
    listed = re.findall(r"^  (\w[\w-]*)  ", read_help(capsys), re.M)
    assert accepted and sorted(listed) == sorted(accepted)


def test_learning_and_teaching_come_first_and_no_line_wraps(capsys):
    text = read_help(capsys)
    assert re.findall(r"^(.+):$", text, re.M)[:2] == ["Learn", "Teach"]
    assert max(len(line) for line in text.splitlines()) < 80


@pytest.mark.parametrize("command", [name for name in COMMANDS if name != "kubectl"])
def test_a_commands_usage_begins_with_its_name(capsys, command):
    assert read_help(capsys, command).startswith(f"usage: kubelab {command} ")


def test_no_command_is_an_error_that_lists_the_commands(capsys):
    with pytest.raises(SystemExit, match="2"):
        main([])
    assert capsys.readouterr().err == read_help(capsys)
