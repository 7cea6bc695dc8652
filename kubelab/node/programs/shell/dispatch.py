"""The connection between the shell's language and its commands: what a command's name runs."""

from __future__ import annotations

import re
from collections.abc import Callable
from functools import cache, partial
from typing import TYPE_CHECKING, Any

from kubelab.api.command_line import REFUSED, NotSimulated, UnknownOption
from kubelab.api.regexp.backtracking import MatchLimitError
from kubelab.node.programs import generic
from kubelab.node.programs.shell import availability
from kubelab.node.programs.shell.language import control
from kubelab.node.programs.shell.language.instructions import INTERACTIVE
from kubelab.node.programs.shell.language.invocation import (
    SHELLS,
    ShellInvocation,
    basename,
    build_environment,
    configure_shell,
    parse_shell_invocation,
)
from kubelab.node.programs.shell.language.operands import NO_SUCH_FILE, describe_error, resolve_path
from kubelab.node.programs.shell.language.parser import compile_command, compile_script
from kubelab.node.programs.shell.language.script import Script
from kubelab.node.runtime.filesystem.disk import normalize_path
from kubelab.node.runtime.filesystem.modes import EXECUTE
from kubelab.node.runtime.sessions import NOT_SIMULATED

if TYPE_CHECKING:
    from kubelab.node.runtime.images import ImageReference


DENIED, CANNOT_EXECUTE = "Permission denied", 126


class ShellScript(Script):
    """A script with the shell's commands. It is also the `Job` that the runtime resumes."""

    def has_command(self, name: str) -> bool:
        if availability.lacks_command(self.process, name):
            return False
        return name in self.process.commands or is_supported((name,), self.process.image)

    def run_command(self, argv: list[str]) -> Any:
        function = self.functions.get(argv[0])
        # A command that is called again after waiting has already bypassed any function.
        if function is None or self.reading or self.again:
            return run_program(self, argv)
        self.splice(function.body, "function")
        call = self.shells[-1]
        call.parameters = self.get_elements("@")
        call.variables.setdefault("FUNCNAME", self.save_variable("FUNCNAME"))
        self.variables["FUNCNAME"] = argv[0]
        self.set_parameters(argv[1:])
        return self.status

    @property
    def awaits_response(self) -> bool:
        return self.waiting and bool(self.pending)

    def accept_response(self, result: object) -> int | None:
        from kubelab.node.programs.shell.commands import netcommands

        status = netcommands.on_network_result(self, result)
        return None if status is control.WAIT else int(status)

    def accept_etcd_response(self, request: int, response: object) -> int | None:
        if self.pending != ("etcd", str(request)):
            return None
        self.process.stop_timer(self.key)
        self.pending, self.expires = (), False
        self.heard.append(response)
        return 0

    def set_terminal_size(self, width: int, height: int) -> None:
        self.variables.update(COLUMNS=str(width), LINES=str(height))


def create_script(argv: tuple[str, ...], key: str) -> ShellScript:
    """Create the script for a shell's command line or a single command. Raises ShellSyntaxError."""
    inner = parse_shell_invocation(argv)
    if inner is None:
        script = ShellScript(compile_command(argv), key)
        script.argv = argv
        return script
    script = ShellScript(
        (("source", inner.file),) if inner.file else compile_script(inner.text), key
    )
    script.argv = argv
    configure_shell(script, argv[0], inner)
    return script


def _find_command(name: str, image: ImageReference) -> Callable[[Script, list[str]], object] | None:
    if name == "getent" and not availability.has_getent(image):
        return None
    return load_commands().get(name)


def is_supported(argv: tuple[str, ...], image: ImageReference) -> bool:
    """Check whether a command is implemented by the shell or by one of the image's clients."""
    from kubelab.node.programs.shell.commands import clients

    name = basename(argv[0])
    return (
        name in SHELLS or bool(_find_command(name, image)) or clients.has_client(image, name, argv)
    )


def run_program(script: Script, argv: list[str]) -> Any:
    """Run a built-in command or a script file, and return its exit code or WAIT."""
    from kubelab.node.programs.shell.commands import clients

    name = basename(argv[0])
    command = script.process.commands.get(name) or _find_command(name, script.process.image)
    if "/" in argv[0] or (command is None and name not in SHELLS):
        status = _run_script_file(script, argv)
        if status is not None:
            return status
    if name in SHELLS and not availability.lacks_command(script.process, name):
        return run_subshell(script, tuple(argv))
    if command is None and clients.is_available(script.process, name, tuple(argv)):
        command = partial(clients.run_named, name)
    if command is None and script.key == "main" and not script.is_captured:
        env = build_environment(script)
        if script.process.runtime.host(script.process, tuple(argv), script.directory, env):
            return control.WAIT
    if command is None and script.lenient and script.process.custom is not None:
        script.error(f"kubelab: skipped {argv[0]}, which can only be a container's main process")
        return 0
    if command is None and (notice := availability.explain_missing(script.process, argv[0])):
        script.error(notice)
        return 0 if script.lenient else NOT_SIMULATED
    if command is None:
        is_path = "/" in argv[0] and script.shell == "bash"
        script.error(f"sh: {argv[0]}: {NO_SUCH_FILE if is_path else 'not found'}")
        return 127
    try:
        return command(script, argv[1:])
    except OSError as problem:
        script.error(f"{name}: {problem}: {describe_error(problem)}")
    except MatchLimitError:
        raise
    except NotSimulated as problem:
        return report_refusal(script, name, problem)
    except (ValueError, OverflowError, re.error) as problem:
        script.error(f"{name}: {problem}")
    return 1


def report_refusal(script: Script, name: str, problem: NotSimulated) -> int:
    """Report what a command does not simulate. For `--help`, list the options that it accepts."""
    if isinstance(problem, UnknownOption) and problem.option == "--help":
        accepted = " ".join(problem.syntax.list_accepted()) or "none"
        script.write(f"kubelab simulates {name} with these options: {accepted}\n")
        return 0
    script.error(problem.describe(name))
    return REFUSED


def find_file(script: Script, word: str) -> str:
    """Return the path of the file that a command names, searching PATH, or an empty string."""
    folders = ["."] if "/" in word else script.variable("PATH").split(":")
    paths = (normalize_path(word, normalize_path(each, script.directory)) for each in folders)
    return next((path for path in paths if script.files.is_file(path)), "")


def locate_command(script: Script, name: str) -> str:
    """Return the path of a script or a simulated program, or an empty string."""
    path = normalize_path(name, "/usr/bin" if script.process.system.gnu else "/bin")
    return find_file(script, name) or path * script.has_command(name)


def _run_script_file(script: Script, argv: list[str]) -> Any:
    """Run a shell script by its path. Return None if the command is not a shell script."""
    word, path = argv[0], find_file(script, argv[0])
    if not path:
        if "/" not in word or not script.files.is_directory(resolve_path(script, word)):
            return None
        script.error(f"sh: {word}: {'Is a directory' if script.shell == 'bash' else DENIED}")
        return CANNOT_EXECUTE
    text = script.files.text(path) or ""
    if generic.get_source_image(text) is not None or "\0" in text:
        return None
    first_line = text.partition("\n")[0]
    interpreter = first_line[2:].split() if first_line.startswith("#!") else []
    if interpreter and basename(interpreter[0]) == "env":
        interpreter = interpreter[1 + (interpreter[1:2] == ["-S"]) :]
    interpreter = interpreter or [script.shell or "sh"]
    if basename(interpreter[0]) not in SHELLS:
        return None
    # A build can only tell by its `#!` line that a copied file is executable.
    custom = script.process.custom
    has_mode = custom is None or (custom.description is None and text.startswith("#!"))
    if has_mode and not script.files.can_access(path, EXECUTE):
        script.error(f"sh: {word}: {DENIED}")
        return CANNOT_EXECUTE
    if first_line.startswith("#!") and first_line.endswith("\r"):
        # The carriage return counts as part of the interpreter's name.
        problem = (
            "cannot execute: required file not found" if script.shell == "bash" else "not found"
        )
        script.error(f"sh: {word}: {problem}")
        return 127
    return run_subshell(script, (*interpreter, word if "/" in word else path, *argv[1:]))


def run_subshell(script: Script, argv: tuple[str, ...]) -> Any:
    """Start a new shell by splicing in its instructions. It inherits only the environment."""
    inner = parse_shell_invocation(argv) or ShellInvocation()
    # A shell reads one command at a time if its input comes straight from the session's client.
    has_client = script.is_session and (script.live or script.is_interactive)
    is_interactive = inner.reads_stdin and has_client and len(script.inputs) == 1
    if inner.file:
        script.splice((("source", inner.file),), "shell")
    elif is_interactive:
        startup = f"{script.variable('HOME')}/.bashrc"
        has_startup = basename(argv[0]) == "bash" and script.files.is_file(startup)
        code = compile_command((".", startup)) if has_startup else ()
        script.splice((*code, *INTERACTIVE), "shell")
    else:
        text = script.take_all() if inner.reads_stdin else inner.text
        if text is None:
            return control.READ
        if not script.splice_text(text, "shell"):
            return 2
    script.variables, script.directory = script.get_environment(), script.directory
    script.functions = {
        name: each for name, each in script.functions.items() if name in script.exported
    }
    script.arrays, script.attributes, script.aliases, script.typed = {}, {}, {}, is_interactive
    configure_shell(script, argv[0], inner)
    return 0


def splice_command(script: Script, argv: list[str], kind: str = "") -> int:
    """Run the command that a wrapper such as `env` was given, as the script's next instruction."""
    script.splice(compile_command(tuple(argv)), kind)
    return script.status


@cache
def load_commands() -> dict[str, Any]:
    """Return the command table, importing the commands on first use."""
    from kubelab.node.programs.shell.commands.table import COMMANDS

    return COMMANDS
