"""The commands that need a login to a node: editors, and those that open another root shell."""

from __future__ import annotations

from functools import partial

from kubelab.api.command_line import NotSimulated, Syntax
from kubelab.node.programs.shell import dispatch
from kubelab.node.programs.shell.commands import builtins
from kubelab.node.programs.shell.language import control
from kubelab.node.programs.shell.language.script import Script
from kubelab.node.runtime.filesystem.disk import normalize_path
from kubelab.node.runtime.host_shell import Command

EDITORS = ("vi", "vim", "nvim", "nano", "emacs", "code", "gedit", "editor")


def edit(name: str, script: Script, args: list[str]) -> int | type[control.AGAIN]:
    """Run `vi FILE`, which opens the file in the editor of the user's client."""
    words = [word for word in Syntax().parse(args).operands if not word.startswith("+")]
    if len(words) != 1:
        raise ValueError("name one file to edit")
    path = normalize_path(words[0], script.directory)
    if script.heard:
        if script.heard[0] is not None:
            script.files.write(path, script.heard[0])
        return 0
    if script.files.is_directory(path):
        raise ValueError(f"{words[0]} is a directory")
    if not script.files.is_directory(normalize_path("..", path)):
        raise ValueError(f"the directory of {words[0]} does not exist")
    text = str(script.files.text(path) or "")
    if script.process.runtime.ask_client(script.process, script.key, "edit", path, text, name):
        return control.AGAIN
    return report_editor_unavailable(script, args)


def report_editor_unavailable(script: Script, args: list[str]) -> int:
    """Explain that an editor needs a login."""
    script.error("editors need a terminal; use `kubelab ssh`, which opens files in your own editor")
    return 1


def su(script: Script, args: list[str]) -> int:
    """Run `su [-] [root] [-c COMMAND]`. The user is already root."""
    options = Syntax("c|command= l|login").parse(args)
    if any(word not in ("-", "root") for word in options.operands):
        raise NotSimulated("a user other than root")
    argv = ["bash", "-c", options.get("c")] if "c" in options else ["bash"]
    status = dispatch.splice_command(script, argv, "shell")
    if "l" in options or "-" in options.operands:
        script.directory = "/root"
    return status


# Exam habits set up completion after logging in, but a node has no Tab key to configure.
COMMANDS: dict[str, Command] = {
    **{name: partial(edit, name) for name in EDITORS},
    "su": su,
    "complete": builtins.accept_completion_setup,
}
