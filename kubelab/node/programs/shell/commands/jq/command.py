"""The `jq` command."""

from __future__ import annotations

import json
import re
from typing import TYPE_CHECKING, Any

from kubelab.api.command_line import Options, Syntax
from kubelab.node.programs.shell.commands.inputs import is_waiting, read_files, split_lines
from kubelab.node.programs.shell.commands.jq.evaluator import MAX_STEPS, Evaluator, LimitExceeded
from kubelab.node.programs.shell.commands.jq.input_errors import describe_error
from kubelab.node.programs.shell.commands.jq.parser import JqSyntaxError
from kubelab.node.programs.shell.commands.jq.values import (
    JqError,
    is_true,
    normalize_number,
    to_json,
    to_text,
)
from kubelab.node.programs.shell.language import control
from kubelab.sim.kernel import SECOND

if TYPE_CHECKING:
    from kubelab.node.programs.shell.language.script import Script

JQ = Syntax(
    "r|raw-output j|join-output c|compact-output n|null-input R|raw-input s|slurp S|sort-keys "
    "e|exit-status indent= tab arg== argjson==",
    harmless="C|color-output M|monochrome-output unbuffered",
)
USAGE_ERROR, COMPILE_ERROR, NO_OUTPUT, RUNTIME_ERROR = 2, 3, 4, 5
VALUE_START = re.compile(r"\S")


def jq(script: Script, args: list[str]) -> Any:
    """Run `jq [-cejnrRsS] [--arg NAME TEXT] [--argjson NAME JSON] FILTER [FILE…]`."""
    variables: dict[str, Any] = {
        "$ENV": script.get_environment(),
        "$__now": script.process.now / SECOND,
    }
    options = JQ.parse(args)
    for kind in ("arg", "argjson"):
        words = options.get_all(kind)
        for name, text in zip(words[::2], words[1::2], strict=True):
            variables[f"${name}"] = text if kind == "arg" else json.loads(text)
    source, *names = options.operands or ["."]
    is_open = "n" not in options and is_waiting(script, names)
    try:
        evaluator = Evaluator(source, variables)
        if is_open and ("s" in options or "e" in options):
            return control.READ
        inputs, status = ([None], 0) if "n" in options else _read_inputs(script, options, names)
        status = _run_filter(script, evaluator, inputs, options) or status
    except JqSyntaxError as error:
        script.error(f"jq: error: {error} at <top-level>, line 1:\n{source}\njq: 1 compile error")
        return COMPILE_ERROR
    except LimitExceeded:
        script.error(f"kubelab: jq was stopped after {MAX_STEPS:,} steps")
        return RUNTIME_ERROR
    return control.READ if is_open else status


def _read_inputs(script: Script, options: Options, names: list[str]) -> tuple[list[Any], int]:
    """Return the values that have arrived in full, and the status for any that are invalid."""
    texts, missing = read_files(script, "jq: error", names)
    # `heard` keeps the beginning of a value whose end has not arrived yet.
    text = "".join([*script.heard, *(text for _, text in texts)]).removeprefix("\ufeff")
    script.heard.clear()
    if "R" in options:
        return [text] if "s" in options else list(split_lines(text)), USAGE_ERROR * missing
    inputs, decoder = (
        list[Any](),
        json.JSONDecoder(parse_float=lambda word: normalize_number(float(word))),
    )
    end = 0
    while match := VALUE_START.search(text, end):
        try:
            value, end = decoder.raw_decode(text, match.start())
        except json.JSONDecodeError as error:
            if is_waiting(script, names):
                script.heard.append(text[match.start() :])
                break
            script.error(f"jq: parse error: {describe_error(error)}")
            return inputs, RUNTIME_ERROR
        inputs.append(value)
    return [inputs] if "s" in options else inputs, USAGE_ERROR * missing


def _run_filter(script: Script, evaluator: Evaluator, inputs: list[Any], options: Options) -> int:
    width = min(options.get_number("indent", 2), 7)
    indent = None if "c" in options else "\t" if "tab" in options else width or None
    status = NO_OUTPUT if "e" in options else 0
    for value in inputs:
        try:
            for result in evaluator.run(value):
                is_raw = isinstance(result, str) and ("r" in options or "j" in options)
                text = result if is_raw else to_json(result, indent, sort_keys="S" in options)
                evaluator.steps += len(text) // 100
                script.write(text if "j" in options else f"{text}\n")
                status = int("e" in options and not is_true(result))
        except JqError as error:
            script.error(f"jq: error (at <stdin>:0): {to_text(error.args[0])}")
            status = RUNTIME_ERROR
    return status
