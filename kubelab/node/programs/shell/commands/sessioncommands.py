"""Commands for the state of a session: its file mode mask, its directory stack and its screen."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from kubelab.api.command_line import NotSimulated, Syntax
from kubelab.node.programs.shell.commands import flow, utilities
from kubelab.node.runtime.filesystem import modes

if TYPE_CHECKING:
    from kubelab.node.programs.shell.language.script import Script

CLEAR_SCREEN = "\x1b[H\x1b[J"
# The stack is an array under a name that no variable can have, so that a subshell gets a copy.
STACK = "directory stack"


def umask(script: Script, args: list[str]) -> int:
    """Run `umask [MASK]`, which prints or sets the permissions that new files do not get."""
    words = Syntax(max_operands=1).parse(args).operands
    if not words:
        script.write(f"{script.umask:04o}\n")
    elif re.fullmatch("[0-7]{1,4}", words[0]):
        script.umask = int(words[0], 8) & 0o777
    else:
        script.umask = ~modes.apply_chmod(~script.umask & 0o777, words[0]) & 0o777
    return 0


def dirs(script: Script, args: list[str]) -> int:
    """Run `dirs`, which prints the working directory and those that `pushd` has saved."""
    Syntax(max_operands=0).parse(args)
    home = f"^{re.escape(script.variable('HOME'))}(?=/|$)"
    paths = [script.directory, *script.get_elements(STACK)]
    script.write(" ".join(re.sub(home, "~", path) for path in paths) + "\n")
    return 0


def pushd(script: Script, args: list[str]) -> int:
    """Run `pushd [DIRECTORY]`. Without one, exchange the top two directories."""
    paths = [*Syntax(max_operands=1).parse(args).operands, *script.get_elements(STACK)]
    if not paths:
        raise ValueError("no other directory")
    if paths[0].startswith("+"):
        raise NotSimulated("rotating the directory stack")
    return _change_directory(script, paths[0], [script.directory, *paths[1:]])


def popd(script: Script, args: list[str]) -> int:
    """Run `popd`."""
    Syntax(max_operands=0).parse(args)
    paths = script.get_elements(STACK)
    if not paths:
        raise ValueError("directory stack empty")
    return _change_directory(script, paths[0], paths[1:])


def _change_directory(script: Script, path: str, stack: list[str]) -> int:
    if utilities.cd(script, [path]):
        return 1
    script.assign_array(STACK, [(None, each) for each in stack])
    return dirs(script, [])


def clear(script: Script, args: list[str]) -> int:
    """Run `clear`."""
    Syntax(harmless="x").parse(args)
    script.write(CLEAR_SCREEN)
    return 0


COMMANDS = {
    "umask": umask,
    "dirs": dirs,
    "pushd": pushd,
    "popd": popd,
    "clear": clear,
    "logout": flow.exit_,
}
