"""Runs the built-in kubectl as a shell command, in the terminal, on a node or in a pod.

This module finds plugins, reads stdin and replays the command (see `requests.py`). Each place only
decides how kubectl reaches its cluster.
"""

from __future__ import annotations

from collections.abc import Callable
from itertools import pairwise, takewhile
from typing import NamedTuple

from kubelab.node.programs.shell import dispatch
from kubelab.node.programs.shell.language import control, invocation
from kubelab.node.programs.shell.language.script import Script
from kubelab.node.runtime.filesystem.modes import EXECUTE
from kubelab.tools.kubectl import options
from kubelab.tools.kubectl.errors import CommandError
from kubelab.tools.kubectl.filesystem import STDIN_PATH
from kubelab.tools.nodetools.requests import ProgramExit, ProgramRun, run_program

STDIN_WORDS = ("-", "-f-", "-f=-", "--filename=-")
# To these flags, `-` is an ordinary file name.
PATH_FLAGS = ("--patch-file", "--from-file", "--from-env-file", "--custom", "--cert", "--key")
ATTACH_WORDS = ("-i", "-it", "-ti", "--stdin", "--stdin=true")
PLUGIN_PREFIX = "kubectl-"


class KubectlCall(NamedTuple):
    """One command line. `words` are the arguments before `--`, and `verb` is the subcommand."""

    args: list[str]
    words: list[str]
    verb: str
    stdin: str


def run_kubectl(
    script: Script,
    args: list[str],
    execute: Callable[[ProgramRun, KubectlCall], int],
    *,
    streams_input: bool = False,
) -> object:
    """Run kubectl, and return its exit status, READ or AGAIN.

    With `streams_input`, `execute` reads the input of `exec -i` and `run -i` as it arrives.
    """
    end = args.index("--") if "--" in args else len(args)
    words = [
        "-" if word == STDIN_PATH and previous not in PATH_FLAGS else word
        for previous, word in pairwise(["", *args[:end]])
    ]
    verb = options.find_command(args)[0].partition(" ")[0]
    if not verb and (plugin := _find_plugin(script, args)):
        return dispatch.splice_command(script, plugin)
    if args == ["plugin", "list"] and (paths := _list_plugins(script)):
        script.write("\n".join(["The following compatible plugins are available:\n", *paths, ""]))
        return 0
    if not script.heard:
        reads_stdin = any(word in STDIN_WORDS or word.endswith(STDIN_PATH) for word in words)
        if any(word in ATTACH_WORDS for word in words):
            reads_stdin = not streams_input and not script.reads_terminal
        stdin = script.take_all() if reads_stdin else ""
        if stdin is None:
            return control.READ
        script.heard.append(stdin)

    def program(run: ProgramRun) -> int:
        try:
            return execute(run, KubectlCall([*words, *args[end:]], words, verb, run.call_once(str)))
        except CommandError as error:
            raise ProgramExit(error.text, error.code) from None
        except TimeoutError as error:
            raise ProgramExit(f"Unable to connect to the server: {error}") from None

    return run_program(script, program)


def _list_plugins(script: Script) -> list[str]:
    """Return the paths of the executable plugins in PATH."""
    return [
        f"{folder}/{name}"
        for folder in script.variable("PATH").split(":")
        for name in script.files.names(folder)
        if name.startswith(PLUGIN_PREFIX) and script.files.can_access(f"{folder}/{name}", EXECUTE)
    ]


def _find_plugin(script: Script, args: list[str]) -> list[str]:
    """Return the command line of the plugin that matches the most arguments, if there is one."""
    names = [word.replace("-", "_") for word in takewhile(lambda word: word[:1] != "-", args)]
    paths = {invocation.basename(path): path for path in reversed(_list_plugins(script))}
    for count in range(len(names) if paths else 0, 0, -1):
        if path := paths.get(PLUGIN_PREFIX + "-".join(names[:count])):
            return [path, *args[count:]]
    return []
