"""Find the indentation or punctuation that repairs a document, by trying small edits.

A parser often notices a mistake some lines below it, and several edits can make the text parse.
The schema decides between them.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import islice
from typing import NamedTuple

import yaml

from kubelab.tools.terminal.advice import fields
from kubelab.tools.terminal.advice.fields import ITEM, Advice, Field

# Each edit is parsed again, so this limits the characters that one search reads.
MAX_PARSED_LENGTH = 80_000
MAX_LINE_LENGTH = 300
# A pattern for a line after its indentation, its replacement, and the reason.
NEEDS_COLON = "A key needs a colon and a space after it"
TYPOS = (
    (r"-([^-\s].*)", r"- \1", "A dash needs a space after it"),
    (r"[*•] (.*)", r"- \1", "An item of a list begins with a dash"),
    (r"((?:- )?[A-Za-z][\w./-]*)(?::| *[=;] *| +)([^\s:=].*)", r"\1: \2", NEEDS_COLON),
    (r"((?:- )?[A-Za-z]\w*);?", r"\1:", "A key needs a colon after it"),
    (r"- ([a-z][\w-]*):?", r"- name: \1", "An item's name is one of its fields"),
    (r"((?:- )?image: \S+): (\S+)", r"\1:\2", "An image's tag follows its colon without a space"),
    (r"//(.*)", r"#\1", "A comment begins with #"),
    (r"""(.*["'\]}]) *[,;]""", r"\1", "Nothing may follow this value"),
)
# Both a pod and a container have these fields, but this owner is rarely the intended one.
RARE_FIELDS = {"PodSpec": "resources", "Container": "restartPolicy"}
DASH = re.compile(r" *-( |$)")

# A row, and what is wrong with it.
Fault = tuple[int, str]


class Edit(NamedTuple):
    """Some lines that replace as many others, starting at a row."""

    row: int
    lines: list[str]
    instruction: str
    is_move: bool = False


def advise_on_syntax(text: str, error: Exception) -> Advice:
    """Return the advice for a document that cannot be parsed."""
    if isinstance(error, yaml.reader.ReaderError):
        row = text.count("\n", 0, error.position)
        return Advice(row, "This line has an invisible control character. Type it again.")
    if not isinstance(error, yaml.MarkedYAMLError) or error.problem_mark is None:
        return Advice(None, "")
    lines, context, mark = _split_lines(text), error.context or "", error.problem_mark
    # An unfinished key, quote or bracket is only noticed further down.
    if error.context_mark and re.search("simple key|quoted|flow|alias", context):
        mark = error.context_mark
    row, character = min(mark.line, len(lines) - 1), text[mark.index : mark.index + 1]
    if pasted := find_pasted_indentation(text):
        return pasted
    suspects = _list_suspects(lines, row)
    in_text = _find_text_rows(lines)
    for at in suspects:
        if at in in_text:
            continue
        if re.fullmatch(r" *[-_=\u2013\u2014]{2,}", lines[at]):
            return Advice(at, "Separate objects with exactly three dashes, ---, not indented.")
        if re.match(r" *\t", lines[at]):
            return Advice(at, "Indent with spaces, not tabs.")
        if lines[at].startswith("```"):
            return Advice(at, "Delete the lines with ```, which are Markdown and not YAML.")
    if character == "\t":
        return Advice(row, "Indent with spaces, not tabs.")
    if "escape" in (error.problem or ""):
        return Advice(row, "Put a value that has a backslash in single quotes.")
    for at, line in enumerate(lines[: row + 1]):
        if match := re.search(r"""[:-] (["'])(?:(?!\1).)*$""", line[:MAX_LINE_LENGTH]):
            if _read_edited(lines, Edit(at, [line + match[1]], "")):
                return Advice(at, f"Close the quote with another {match[1]}.")
    if "flow" in context and character in ("[", "{"):
        closer = "]" if character == "[" else "}"
        return Advice(
            row, f"This {character} needs commas between its items, and a final {closer}."
        )
    if advice := _search(lines, suspects, set(), None):
        return advice
    if character in ("*", "@", "%", "`"):
        return Advice(row, f"Put a value that begins with {character} in quotes.")
    # No single edit helps if there are several mistakes.
    for at in suspects[:2]:
        for edit in _iter_corrections(lines, at):
            if not DASH.match(lines[at]):
                return Advice(at, edit.instruction)
    if character == ":" and ": " in lines[row][: mark.column]:
        remedy = "Give each key a line of its own, or put the value in quotes if it is text."
        return Advice(row, f"This line has a second colon. {remedy}")
    if advice := _advise_on_earlier_lines(lines[:row]):
        return advice
    return Advice(row, "Check the indentation and colons here and on the line above.")


def _advise_on_earlier_lines(lines: list[str]) -> Advice | None:
    """Repair a misplaced line further up, which can be why a later one does not parse."""
    root = _read_edited(lines, Edit(0, [], ""))
    misfits = fields.list_misfits(root) if root else []
    return repair_misfit("\n".join(lines), misfits[0]) if misfits else None


def find_pasted_indentation(text: str) -> Advice | None:
    """Find a line that looks indented, although YAML reads its spaces as a part of the key."""
    lines = _split_lines(text)
    in_text = _find_text_rows(lines)
    for row, line in enumerate(lines):
        if row not in in_text and re.match(r" *[\xa0\u2000-\u200a\u3000]\s*(-\s)?\w+:", line):
            return Advice(row, "This line is indented with pasted special spaces. Type them again.")
    return None


def _find_text_rows(lines: list[str]) -> set[int]:
    """Return the rows below a `key: |`, `key: >` or `- |`, which can hold any text."""
    rows: set[int] = set()
    column: int | None = None
    for row, line in enumerate(lines):
        if column is not None and (not line or _get_indent(line) > column):
            rows.add(row)
        elif re.fullmatch(r" *- [|>][-+\d]*", line):
            column = _get_indent(line)
        else:
            column = _get_key_column(line) if re.search(r": [|>][-+\d]*$", line) else None
    return rows


def repair_misfit(text: str, misfit: Field) -> Advice | None:
    """Return an edit after which a field fits the schema, and nothing else is newly wrong."""
    lines = _split_lines(text)
    inner = misfit.node.start_mark.line
    if max(inner, misfit.row) >= len(lines):
        return None
    suspects = dict.fromkeys([inner, *_list_suspects(lines, misfit.row)[:3]])
    return _search(lines, list(suspects), _list_faults(misfit.root), (misfit.row, "misfit"))


def repair_repetition(text: str, root: Field) -> Advice | None:
    """Return an edit that moves a repeated key to the place that lacks it."""
    lines, faults = _split_lines(text), _list_faults(root)
    for field in root.walk():
        fault = field.row, "repeated"
        # Any other key was more likely written twice.
        is_misplaced = field.name in ("spec", "metadata") or (field.row - 1, "empty") in faults
        if is_misplaced and fault in faults and field.row < len(lines):
            return _search(lines, [field.row], faults, fault)
    return None


def _split_lines(text: str) -> list[str]:
    """Return the lines, with blank ones in the place of comments."""
    return ["" if line.lstrip()[:1] == "#" else line.rstrip() for line in text.split("\n")]


def _get_indent(line: str) -> int:
    return len(line) - len(line.lstrip(" "))


def _get_key_column(line: str) -> int:
    return len(line) - len(line.lstrip(" -"))


def _list_suspects(lines: list[str], row: int) -> list[int]:
    """Return a row, the one before it, and those that begin the blocks around that one."""
    rows = [row]
    for at in reversed(range(row)):
        last = lines[rows[-1]]
        is_outer = _get_indent(lines[at]) < _get_indent(last)
        is_list_key = DASH.match(last) and _get_key_column(lines[at]) == _get_indent(last)
        if lines[at] and (len(rows) == 1 or is_outer or is_list_key):
            rows.append(at)
    return rows


def _search(
    lines: list[str], suspects: list[int], before: set[Fault], target: Fault | None
) -> Advice | None:
    """Return the edit that leaves the fewest faults. A syntax error has no `target` to remove."""
    limit = MAX_PARSED_LENGTH // len("\n".join([*lines, " "]))
    results: list[tuple[tuple[int, ...], int, Advice]] = []
    for edit in islice(_iter_edits(lines, suspects), limit):
        root = _read_edited(lines, edit)
        if root is None or not root.is_map:
            continue
        faults = _list_faults(root)
        if target and (not faults < before or target in faults):
            continue
        text, is_label = edit.instruction, False
        if edit.is_move:
            moved = _find_moved(root, edit.row)
            if not moved or not moved.parent or (edit.row, "misfit") in faults:
                continue
            # Labels accept any key, so that a field fits among them proves nothing.
            is_label = fields.is_open_map(moved.parent.schema)
            is_label = is_label and moved is not moved.parent.children[0]
            if target and is_label:
                continue
            if moved.schema:
                name = "This item" if moved.name == ITEM else moved.name
                text = f"{name} belongs {fields.describe_place(moved.parent.steps)}. {text}"
            elif root.schema:
                continue
            else:
                text = "Check the indentation here and on the line above."
        cost = len(faults), _count_rare_fields(root), _measure_unevenness(root), is_label
        results.append((cost, len(results), Advice(edit.row, text)))
        if not any(cost):
            break
    return min(results)[2] if results else None


def _count_rare_fields(root: Field) -> int:
    owners = [(fields.get_type_name(field.schema), field) for field in root.walk()]
    return sum(bool(field.find(RARE_FIELDS[name])) for name, field in owners if name in RARE_FIELDS)


def _measure_unevenness(root: Field) -> int:
    """Count the widths of indentation that a document uses for maps, beyond the first."""
    widths = set()
    for field in root.walk():
        if field.parent and field.is_map and field.node.start_mark.line > field.row:
            widths.add(field.node.start_mark.column - field.parent.node.start_mark.column)
    return max(len(widths) - 1, 0)


def _find_moved(root: Field, row: int) -> Field | None:
    return next((field for field in root.walk() if field.row == row and field.parent), None)


def _read_edited(lines: list[str], edit: Edit) -> Field | None:
    edited = [*lines[: edit.row], *edit.lines, *lines[edit.row + len(edit.lines) :]]
    try:
        return fields.read_document("\n".join(edited))
    except (yaml.YAMLError, RecursionError):
        return None


def _list_faults(root: Field) -> set[Fault]:
    """Return the rows that break the schema or are unlikely to be meant, each with a reason."""
    faults = {(field.row, "misfit") for field in fields.list_misfits(root)}
    if not root.schema:
        faults.add((root.row, "no kind"))
    for field in root.walk():
        faults.update((field.row, f"no {name}") for name in field.list_missing())
        if field.value is None and not field.text:
            faults.add((field.row, "empty"))
        is_plain = isinstance(field.node, yaml.ScalarNode) and not field.node.style
        if is_plain and field.node.end_mark.line > field.row:
            faults.add((field.row, "continued"))
        first: dict[str, Field] = {}
        for child in field.children if field.is_map else []:
            if first.setdefault(child.name, child) is not child:
                faults.add((child.row, "repeated"))
    return faults


def _iter_edits(lines: list[str], suspects: list[int]) -> Iterator[Edit]:
    for row in suspects[:2]:
        yield from _iter_corrections(lines, row)
    for rows in (suspects[:2], suspects[2:]):
        shifts = [shift for row in rows for shift in _iter_shifts(lines, row)]
        yield from (edit for _, edit in sorted(shifts, key=lambda shift: shift[0]))
        for row in rows:
            yield from _iter_dash_edits(lines, row)


def _iter_corrections(lines: list[str], row: int) -> Iterator[Edit]:
    content = lines[row].lstrip(" ")
    for pattern, replacement, reason in TYPOS if len(content) < MAX_LINE_LENGTH else ():
        if match := re.fullmatch(pattern, content):
            new = match.expand(replacement)
            yield Edit(row, [" " * _get_indent(lines[row]) + new], f"{reason}. Write `{new}`.")


def _iter_dash_edits(lines: list[str], row: int) -> Iterator[Edit]:
    line = lines[row]
    if DASH.match(line):
        yield Edit(row, [line.replace("-", " ", 1)], "Replace the dash with a space.", True)
        yield Edit(row, [line.replace("- ", "", 1)], "Remove the dash and its space.", True)
    elif row and lines[row - 1].endswith(":"):
        indent = _get_indent(line)
        first = f"{line[:indent]}- {line[indent:]}"
        for end in _list_block_ends(lines, row)[1:]:
            rest = [f"  {other}" for other in lines[row + 1 : end]]
            remedy = f"Write `{first.lstrip()}`, and indent the {len(rest)} below it by 2 spaces."
            yield Edit(row, [first, *rest], f"An item's first line needs a dash. {remedy}")


def _list_block_ends(lines: list[str], row: int) -> list[int]:
    """Return where a line ends, then its value, and then each of the siblings that follow it."""
    indent, end, ends = _get_indent(lines[row]), row + 1, [row + 1]
    for at in range(row + 1, len(lines)):
        if not lines[at]:
            continue
        if _get_indent(lines[at]) < indent:
            break
        is_value = DASH.match(lines[at]) and not DASH.match(lines[row])
        is_child = _get_indent(lines[at]) == indent + 2 and at > row + 1
        if (_get_indent(lines[at]) == indent or is_child) and not is_value:
            ends.append(end)
        end = at + 1
    return list(dict.fromkeys([*ends[:8], end]))


def _iter_shifts(lines: list[str], row: int) -> Iterator[tuple[tuple[int, ...], Edit]]:
    """Yield the edits that align some lines with their neighbors, each after its rank."""
    indent, is_item = _get_indent(lines[row]), bool(DASH.match(lines[row]))
    above = [lines[at] for at in _list_suspects(lines, row)[1:]]
    below = [line for line in lines[row + 1 :] if line][:1]
    columns = {0, *map(_get_indent, above + below), *map(_get_key_column, above)}
    columns.update(_get_indent(line) - 2 for line in below if _get_indent(line) > 2)
    columns.update(_get_key_column(line) + 2 for line in above if line.endswith(":"))
    for end in _list_block_ends(lines, row):
        which = "this line" if end == row + 1 else f"this line and the {end - row - 1} below it"
        for column in sorted(columns - {indent}):
            distance = abs(column - indent)
            amount = f"{distance} space" + ("s" if distance > 1 else "")
            verb = "Indent" if column > indent else "Unindent"
            moved = [" " * column + line[indent:] for line in lines[row:end]]
            edit = Edit(row, moved, f"{verb} {which} by {amount}.", True)
            yield (column % 2 == 1, distance, is_item, column < indent, end - row), edit
