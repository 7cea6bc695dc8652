"""Shell commands for variables: export, declare, local, unset, set, shift and env.

Without a shell, `env` lists the container's variables in the order they were set.
"""

from __future__ import annotations

import re
import shlex
from typing import TYPE_CHECKING, Any

from kubelab.api.command_line import Syntax
from kubelab.node.programs.shell.language.arithmetic import evaluate_arithmetic
from kubelab.node.programs.shell.language.invocation import (
    OPTION_NAMES,
    build_environment,
    take_shell_options,
)
from kubelab.node.programs.shell.language.variables import ExpansionError

if TYPE_CHECKING:
    from kubelab.node.programs.shell.language.script import Script

ENV = Syntax("i|ignore-environment u|unset=", stops_after=1)
DECLARE = Syntax("a A f F g i l n p r u x", stops_after=1)
_NAME = re.compile(r"[A-Za-z_]\w*")


def env(script: Script, args: list[str]) -> Any:
    """Run `env` to print the environment, or `env NAME=VALUE COMMAND` to run a command."""
    from kubelab.node.programs.shell import dispatch

    options = ENV.parse(args)
    words = options.operands
    count = next((at for at, word in enumerate(words) if "=" not in word), len(words))
    for name in script.get_environment() if "i" in options else options.get_all("u"):
        script.before.setdefault(name, script.save_variable(name))
        script.unset_variable(name)
    script.set_temporary_variables(dict(word.split("=", 1) for word in words[:count]))
    if words[count:]:
        return dispatch.splice_command(script, words[count:])
    script.write("".join(f"{name}={value}\n" for name, value in build_environment(script).items()))
    return 0


def printenv(script: Script, args: list[str]) -> Any:
    """Run `printenv [NAME…]`."""
    args = Syntax().parse(args).operands
    if not args:
        return env(script, args)
    variables = build_environment(script)
    for name in args:
        if name in variables:
            script.write(f"{variables[name]}\n")
    return int(any(name not in variables for name in args))


def export(script: Script, args: list[str]) -> int:
    """Run `export NAME=VALUE…`. Without names, list the exported variables in shell syntax."""
    if args in ([], ["-p"]):
        bash, variables = script.shell == "bash", build_environment(script)
        for name in sorted(variables):
            special = r'(["$`\\])' if bash else "(')"
            text = re.sub(special, r"\\\1" if bash else "'\"'\"'", variables[name])
            script.write(f'declare -x {name}="{text}"\n' if bash else f"export {name}='{text}'\n")
        return 0
    if args[0] == "-n":
        for name in args[1:]:
            script.exported.pop(name, None)
        return 0
    return _declare_variables(script, "export", ["-x", *args], is_local=False)


def local(script: Script, args: list[str]) -> int:
    """Run `local NAME[=VALUE]…`, which declares variables local to a function."""
    DECLARE.parse(args)
    # A job does not know whether a function has started it.
    if script.parent is None and not any(call.kind == "function" for call in script.shells):
        script.error("sh: local: can only be used in a function")
        return 1
    return _declare_variables(script, "local", args, is_local=True)


def readonly(script: Script, args: list[str]) -> int:
    """Run `readonly NAME[=VALUE]…`."""
    return _declare_variables(script, "readonly", ["-r", *args], is_local=False)


def declare(script: Script, args: list[str]) -> int:
    """Run `declare [-aAgilrux] NAME[=VALUE]…`, or print definitions with -p, -f or -F."""
    options = DECLARE.parse(args)
    if "f" in options or "F" in options:
        names = options.operands or list(script.functions)
        for name in (name for name in names if name in script.functions):
            label = name if options.operands else f"declare -f {name}"
            script.write(f"{script.functions[name].source if 'f' in options else label}\n")
        return int(any(name not in script.functions for name in names))
    if options.operands and "p" not in options:
        return _declare_variables(script, "declare", args, is_local="g" not in options)
    status = 0
    for name in options.operands or filter(_NAME.fullmatch, [*script.variables, *script.arrays]):
        if name not in script.arrays and script.find_variable(name) is None:
            script.error(f"sh: declare: {name}: not found")
            status = 1
        else:
            script.write(_format_declaration(script, name))
    return status


def _format_declaration(script: Script, name: str) -> str:
    def quote(text: str) -> str:
        return '"' + re.sub(r'(["$`\\])', r"\\\1", text) + '"'

    flags = script.attributes.get(name, "") + "x" * (name in script.get_environment())
    if name not in script.arrays:
        return f"declare -{flags or '-'} {name}={quote(script.variable(name))}\n"
    elements = (f"[{shlex.quote(key)}]={quote(text)}" for key, text in script.arrays[name].items())
    text = " ".join([*elements, ""] if "A" in flags else elements)
    return f"declare -{'a' * ('A' not in flags)}{flags} {name}=({text})\n"


def _declare_variables(script: Script, command: str, args: list[str], *, is_local: bool) -> int:
    options, status = DECLARE.parse(args), 0
    calls = [call for call in script.shells if call.kind == "function"]
    if "n" in options:
        script.error(f"kubelab: {command} -n (a name reference) is not simulated")
        return 2
    for word in options.operands:
        target, equals, value = word.partition("=")
        name = target.rstrip("+").partition("[")[0]
        if "f" in options:
            script.exported[word] = None
            continue
        if not _NAME.fullmatch(name):
            script.error(f"sh: {command}: `{word}': not a valid identifier")
            status = 1
            continue
        if is_local and calls and name not in calls[-1].variables:
            calls[-1].variables[name] = script.save_variable(name)
            is_exported = name in script.get_environment()
            script.unset_variable(name)
            if is_exported:
                script.exported[name] = None
        for letter in "Ailu":
            if letter in options and letter not in script.attributes.get(name, ""):
                script.attributes[name] = script.attributes.get(name, "") + letter
        is_array = "a" in options or "A" in options
        if is_array and name not in script.arrays:
            script.assign_array(f"{name}+", [])
        if equals:
            script.assign(target, value)
        if "x" in options:
            script.exported[name] = None
        # The elements of an array are assigned after this command, so it must stay writable.
        if "r" in options and not is_array and script.find_variable(name) is not None:
            script.attributes[name] = script.attributes.get(name, "").replace("r", "") + "r"
    return status


def unset(script: Script, args: list[str]) -> int:
    """Run `unset [-f|-v] NAME…`."""
    options = Syntax("f v").parse(args)
    for name in options.operands:
        if "r" in script.attributes.get(name, ""):
            message = f"unset: {name}: cannot unset: readonly variable"
            if script.shell != "bash":
                raise ExpansionError(message)
            script.error(f"sh: {message}")
            return 1
        if "f" in options or (
            "v" not in options and name in script.functions and script.find_variable(name) is None
        ):
            script.functions.pop(name, None)
        else:
            script.unset_variable(name)
    return 0


def set_(script: Script, args: list[str]) -> int:
    """Run `set [-aCeEfux] [-o OPTION] [-- WORDS]`. Without arguments, list the variables."""
    if not args:
        variables = {**script.get_environment(), **script.variables}
        for name in sorted(filter(_NAME.fullmatch, variables)):
            script.write(f"{name}={shlex.quote(variables[name])}\n")
    if args in (["-o"], ["+o"]):
        for name in sorted(OPTION_NAMES):
            sign, state = ("-", "on") if name in script.options else ("+", "off")
            script.write(f"{name:15}\t{state}\n" if args == ["-o"] else f"set {sign}o {name}\n")
        return 0
    words = list(args)
    for name, is_on in take_shell_options(words).items():
        set_option(script, name, is_on=is_on)
    if words:
        set_positional_parameters(script, words[words[0] in ("-", "--") :])
    return 0


def set_option(script: Script, name: str, *, is_on: bool) -> None:
    """Turn an option of `set -o` or `shopt` on or off."""
    if is_on:
        script.options[name] = None
    else:
        script.options.pop(name, None)


def set_positional_parameters(script: Script, words: list[str]) -> None:
    """Set `$1`, `$2` and so on."""
    script.set_parameters(words)


def shift(script: Script, args: list[str]) -> int:
    """Run `shift [N]`, which drops the first positional parameters."""
    words, count = script.get_elements("@"), int(args[0]) if args else 1
    if not 0 <= count <= len(words):
        return 1
    script.set_parameters(words[count:])
    return 0


def let(script: Script, args: list[str]) -> int:
    """Run `let EXPRESSION…`."""
    values = [evaluate_arithmetic(script, word) for word in args]
    return int(values[-1:] in ([], ["0"]))


COMMANDS: dict[str, Any] = {
    "env": env,
    "printenv": printenv,
    "export": export,
    "local": local,
    "declare": declare,
    "typeset": declare,
    "readonly": readonly,
    "unset": unset,
    "set": set_,
    "shift": shift,
    "let": let,
}
