"""A page without a browser, which knows only what the kernel has sent, and what it can press there.

`list_offers` follows the scripts in `kubelab/views/core/web`. Items and controls come from the
updates, so a new one is found without a change here.
"""

import json
import re
from typing import NamedTuple

# The page repeats a command while the kernel searches or waits. A user gives up after this many.
MAX_CONTINUATIONS = 30
# With these, a reply shows something without changing the picture.
REPLY_FIELDS = ("download", "story", "cell", "refusal")
INTERNAL_ERRORS = re.compile(
    "internal error|did not work|no longer applies|has no (control|input) "
)
# A control may refuse, but not because of a name that it has proposed itself.
WRONG_NAMES = re.compile(r'" (already exists|not found)')
# These can refuse what the user has entered or drawn. After any other press, an error is a bug.
COMMANDS_WITH_INPUT = ("act", "stroke", "until")


class Offer(NamedTuple):
    """Something to press. Offers of one `sort`, such as two Ready pods, have the same code."""

    sort: str
    label: str
    message: dict
    # Whether every view has it, as it has the player, the tabs and the menu of a pod.
    is_common: bool = False


class Screen:
    """The state of a page. `post` takes a message to the kernel, and returns the replies."""

    def __init__(self, whole, post):
        self.post, self.pieces, self.task, self.reply = post, {}, {}, {}
        self._receive({"update": whole})
        self.send({"command": "here", "width": 800})

    def _receive(self, message):
        self.task = self.task | message.get("task", {})
        for update in filter(None, (message.get("start"), message.get("update"))):
            pieces = dict(self.pieces) if update["base"] else {}
            for piece in update["changed"]:
                moved = {} if "body" in piece else pieces[piece["key"]]
                pieces[piece["key"]] = moved | piece
            kept = update.get("order", pieces.keys() - update.get("gone", ()))
            self.pieces = {key: piece for key, piece in pieces.items() if key in kept}
            self.head = update["head"]

    def send(self, message):
        """Send a message, and go on as the page does until the kernel has finished."""
        self.reply = {}
        for _ in range(MAX_CONTINUATIONS):
            for reply in json.loads(json.dumps(self.post(message))):
                self._receive(reply)
                self.reply |= reply
            if self.head.get("is_waiting"):
                message = {"command": "wait"}
            elif self.head.get("searching"):
                message = {"command": self.reply.get("resume", "step")}
            else:
                break
        return self

    def press(self, offer):
        """Use an offer. Return what is wrong with the result, or an empty string."""
        before, old_notices, command = self._read(), self.list_notices(), offer.message["command"]
        self.send(offer.message)
        # The page itself opens a form or a section.
        has_opened = "form" in self.reply or command == "open"
        if form := self.reply.get("form"):
            values = {
                field["name"]: _format_value(field["value"])
                for field in form["fields"]
                if field["type"] != "note"
            }
            self.send({"command": "control", "name": form["name"], "value": values})
        elif command in ("select", "point") and self.head["selected"]:
            self.send({"command": "open", "name": "yaml", "open": True})
        for notice in set(self.list_notices()) - set(old_notices):
            is_unexpected = notice.startswith("Error: ") and command not in COMMANDS_WITH_INPUT
            if is_unexpected or INTERNAL_ERRORS.search(notice):
                return notice
            if command == "control" and WRONG_NAMES.search(notice):
                return notice
        if self.reply.get("alert"):
            return self.reply["alert"]
        has_answer = any(map(self.reply.get, REPLY_FIELDS)) or self.head["alert"]
        if has_opened or has_answer or self._read() != before or self._is_current(offer.message):
            return ""
        return "nothing changes"

    def _is_current(self, message):
        """Check whether an item is the one that is shown, to which a click leads back."""
        kind, name = message.get("kind"), message.get("name")
        pieces = [one for one in self.pieces.values() if kind and one.get("kind") == kind]
        if any(
            one.get("name") == name and one.get("event") == self.head["focus"] for one in pieces
        ):
            return True
        for piece in pieces if message["command"] == "select" else ():
            if piece.get("name", name) != name:
                other = self.send(message | {"name": piece["name"]})._read()
                return self.send(message)._read() != other
        return False

    def list_notices(self):
        refusal = self.reply.get("refusal", {}).get("text")
        notices = self.reply.get("alert"), self.head["alert"], refusal, self.task.get("alert")
        return [one for one in notices if one]

    def _read(self):
        return self.pieces, self.head, self.task


def list_offers(screen):
    """Return everything that a user can press on a screen."""
    head = screen.head
    offers = [*_iter_items(screen), *_iter_task(screen.task), *_iter_answers(screen)]
    for place, controls in head["controls"].items():
        offers += _iter_controls(controls, place)
    # Whatever leads to the selected item has been pressed already.
    if selected := (head["selected"] or {}).get("name"):
        pattern = re.compile(rf"(^|-){re.escape(selected)}( |$)")
        offers = [one for one in offers if not pattern.search(one.message.get("name", ""))]
    return [*offers, *_iter_yaml(head), *_iter_workbench(head), *_iter_toolbar(head)]


def _offer(label, command, sort="", is_common=True, **fields):
    return Offer(sort or label, label, {"command": command, **fields}, is_common)


def _iter_items(screen):
    # A click on such a piece uses a control.
    taken = {one.get("piece") for one in screen.head["controls"].get("picture", ())}
    for key, piece in screen.pieces.items():
        kind, name = piece.get("kind", ""), piece.get("name")
        # A passing piece is a traveling message, or a row that has to be scrolled into view.
        is_gone = piece.get("passing") and "row" not in piece
        # A `line` of a value has a name so that the keyboard can reach it for reading.
        if not name or key in taken or is_gone or kind == "line":
            continue
        role = re.sub(r"[-\d]*(/.*)?$", "", name) if kind in ("component", "link") else ""
        sort = " ".join(filter(None, (kind, role, piece.get("state"))))
        message = {"command": "select", "kind": kind, "name": name}
        if kind == "mosaic":
            message = {"command": "point", "key": key, "x": 2, "y": 2}
        yield Offer(f"item {sort}", f"{kind} {name}", message)


def _format_value(value):
    if value is None or isinstance(value, bool):
        return "true" if value else ""
    return str(value)


def _choose_values(control):
    """Return the values with which to use a control."""
    value, kind = control["value"], control["type"]
    others = [one for one in control.get("options", ()) if one != value]
    if kind in ("range", "stepper"):
        steps = (float(value or 0) + sign * control["step"] for sign in (1, -1))
        return [f"{one:g}" for one in steps if control["min"] <= one <= control["max"]][:1]
    if kind == "toggle":
        return [_format_value(not value)]
    if kind == "text":
        return others[:1] or [_format_value(value) if control["runs"] else f"{value or ''}1"]
    return others[-1:] if kind == "choice" else [""]


def _iter_controls(controls, place):
    for control in controls:
        name, kind = control["name"], control["type"]
        is_common = place == "header" or name.startswith("selected-")
        label = f"{control['label'] or name} [{name}]"
        # The name of an entry in a list ends with its object or its number.
        sort = f"control {re.sub(r'-([A-Z]|component).*|[/:].*|\d+', '', name)}"
        if kind == "menu":
            yield from _iter_controls(control["fields"], place)
        elif kind == "form":
            yield _offer(label, "control", sort, is_common, name=name, value="", phase="open")
        elif kind != "note":
            for value in _choose_values(control):
                fields = {"name": name, "value": value}
                is_dragged = kind == "range" and (control.get("previews") or not control["runs"])
                if is_dragged:
                    yield _offer(f"drag {label}", "control", f"drag {sort}", **fields, phase="drag")
                if control["runs"] or not is_dragged:
                    yield _offer(f"{label} {value}".strip(), "control", sort, is_common, **fields)


def _iter_answers(screen):
    """Yield the answers to a question, to a quiz and to a refusal."""
    for letter in (screen.head.get("experiment") or {}).get("options", ()):
        yield _offer(f"option {letter}", "guess", "option", False, value=letter)
    question = screen.head["question"]
    for text in (question["options"] or ["x"]) if question and not question["guess"] else ():
        yield _offer(f"guess {text}", "guess", "guess", False, value=text, sure=1)
    refusal = screen.reply.get("refusal", {})
    for label, where in refusal.get("offers", ()):
        yield Offer(label, label, refusal["request"] | {"where": where})


def _iter_task(task):
    if not task:
        return
    actions = ["check", "test", "again", *(one["do"] for one in task["offers"])]
    actions += ["hint"] * task["has_more_hints"] + ["files"] * task["has_files"]
    actions += ["failure"] * any(goal.get("fork") for goal in task["goals"])
    for action in actions:
        yield _offer(f"task {action}", "task", do=action, answer="")


def _iter_yaml(head):
    if event := (head["selected"] or {}).get("event"):
        if event != head["focus"]:
            yield _offer("Last change", "jump", event=event)
    lines = [line["id"] for line in (head.get("yaml") or {}).get("lines", ()) if line.get("author")]
    for line in lines[-1:]:
        yield _offer(f"YAML line {line}", "explain", "YAML line", line=line)


def _iter_workbench(head):
    for tab in head.get("tabs", ()):
        if tab["target"] != head["tab"]:
            yield _offer(f"tab {tab['label']}", "tab", name=tab["target"])
    if head.get("tab", "timeline") != "timeline":
        yield _offer("Show the timeline", "tab", name="timeline")
    for _, _, questions in head.get("questions") or ():
        for name in questions:
            yield _offer(f"question {name}", "question", "question", name=name)


def _iter_toolbar(head):
    for fork in (one for one in head["forks"] if not one["is_shown"]):
        yield _offer("return", "return", index=fork["index"])
    console, is_past = head["console"] or {}, head["mode"] == "past"
    is_asking = "options" in (head.get("experiment") or {})
    is_over = head["is_over"] and not is_asking
    is_spent = not head["can_continue"] if head["is_at_end"] else is_over
    items = (head["chapters"] or {}).get("items", ())
    is_at_start = head["by"] == "chapter" and items and not head["chapters"]["at"]
    has_story = any(kind != "ending" for _, _, kind, *_ in items)
    # Whether each button is shown, and not grayed out.
    buttons = {
        "step": not is_spent,
        "finish": not is_spent,
        "tick": not is_spent,
        "back": True,
        "replay": not is_asking and (head["is_at_end"] or (has_story and not is_at_start)),
        "now": is_past,
        "rewind": is_past,
        "leave": head["can_leave"],
        "act": head["action"],
        "undo": console.get("undo"),
        "redo": console.get("redo"),
        "copy": console.get("copies") and (console.get("undo") or head.get("experiment")),
        "continue": head.get("pending"),
        "side_by_side": head["mode"] == "fork" and head.get("comparable"),
        **dict.fromkeys(("first", "mine", "run", "settle", "story", "fork", "pin"), True),
    }
    for command in filter(buttons.get, buttons):
        # The steps are each view's own.
        is_common = command not in ("step", "back", "finish", "replay", "act")
        fields = {"seconds": 1} if command == "tick" else {}
        yield _offer(command, command, "", is_common, **fields)
    if head["mode"] != "fork":
        yield _offer("compare", "compare", on=not head.get("since"))
    yield _offer("until", "until", text="node/node-1 condition=Ready")
    for name in ("why", "tables"):
        yield _offer(f"open {name}", "open", name=name, open=True)
    for name in ("svg", "animation"):
        yield _offer(f"save {name}", "save", format=name)
    for by in (one for one in head["rungs"] if one != head["by"]):
        yield _offer(f"step size {by}", "climb", by=by)
    for index in range(len(items)):
        if index != head["chapters"]["at"]:
            yield _offer(f"chapter {index}", "chapter", "chapter", False, index=index)
    if not head["chapters"] and head["stops"] > 1:
        yield _offer("slider", "scrub", "", False, position=1 if head["position"] > 1 else 2)
    if head["strokes"]:
        yield _offer("line across the picture", "stroke", "", False, line=[150, 0, 450, 330])
