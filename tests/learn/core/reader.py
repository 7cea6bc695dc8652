"""A reader who does what a lesson's text says, with nothing but the labels that the page shows."""

import re

from kubelab.learn.whatif.advice import SENTENCE
from kubelab.views.core.controls.journal import get_journal
from tests.learn.core.playing import press_end, type_command

# After these words, a name that begins with a capital is that of a control.
VERB = r"\b(?:[Pp]ress|[Cc]hoose|[Cc]lick|[Dd]rag(?: the)?|under|with|and(?: then)?)"
MENTION = re.compile(
    r"(?:\b[Tt]ype|, and then|`,|` and) `(?P<line>[^`]+)"
    r'|"looks up" must be `(?P<name>[^`]+)`'
    r"|\b[Cc]lick (?:a|an|the new) (?P<kind>pod|container|answer|write)\b"
    r"|\b[Cc]lick (?P<pod>it|client)\b"
    rf"|{VERB} (?:\*\*|“)?(?=[A-Z+⋯])(?!YAML)"
    r"|(?P<first>^(?=Send a request))"
    r"|(?P<delete>\bdelete it\b)"
)
IS_INSTRUCTION = re.compile(r"(?i)\b(?:click|drag|press|choose)\b|type `|looks up\" must")


class Reader:
    """Follows instructions on a page, and fails if one names something that is not there."""

    def __init__(self, page):
        self.page, self.form, self.block = page, None, ""
        # The commands that were typed with their errors, and the labels that were used.
        self.typed, self.pressed = [], []
        # The entries of the menu that is open.
        self.opened = []
        self.after_move = lambda: None

    def follow_prose(self, text):
        self.block = "".join(re.findall(r"```text\n(.*?)```", text, re.S)[:1])
        for line in re.sub(r"(?s:```.*?```)|!\[.*", "", text).splitlines():
            self.follow(" ".join(filter(IS_INSTRUCTION.search, SENTENCE.findall(line))))

    def follow(self, text):
        for sentence in SENTENCE.findall(text):
            for mention in () if sentence.endswith("?") else MENTION.finditer(sentence):
                self._act(mention, sentence)
                while self.page.head["searching"]:
                    self.page.ask("step")
                self.after_move()

    def _act(self, mention, sentence):
        if mention["line"]:
            type_command(self.page, mention["line"])
            journal = get_journal(self.page.live.view.cluster)
            self.typed.append((mention["line"], journal.last_error))
        elif mention["name"]:
            assert self.page.use("name", mention["name"]) == ""
        elif mention["kind"] or mention["pod"]:
            self._click_item(mention["kind"] or "pod", "client" if mention["pod"] else "")
        elif mention["delete"]:
            self._press("Delete", sentence)
        else:
            self._press(sentence[mention.end() :], sentence)

    def _click_item(self, kind, name):
        pieces = self.page.live.view.picture().pieces
        items = [one for one in pieces if one.kind.lower() == kind and name in one.name]
        assert items, f"the picture has no {kind} {name}"
        self.page.select(items[0].kind, items[0].name)

    def list_controls(self):
        return [one for row in self.page.head["controls"].values() for one in row]

    def _press(self, text, sentence, controls=None):
        """Use the control whose label begins a text, through the menus that the text names."""
        page, text = self.page, text.removeprefix("⋯ › ")
        if text.startswith("End"):
            press_end(page)
        elif text.startswith("Step"):
            page.ask("step")
        elif text.startswith("Details and YAML"):
            assert page.head["selected"]["has_yaml"]
        elif self.form and text.startswith(self.form["text"] or "\0"):
            self._submit()
        elif link := self._find_link(text):
            page.select(link.kind, link.name)
        else:
            controls = controls or [*self.list_controls(), *self.opened]
            named = [one for one in controls if _is_named(one, text)]
            assert named, f"no control for {text!r} among {[one['label'] for one in controls]}"
            self._use(max(named, key=lambda one: len(one["label"])), text, sentence)
        self.pressed.append(text)

    def _find_link(self, text):
        label = re.match(r"[^*]*", text)[0]
        links = (one for one in self.page.live.view.picture().pieces if one.kind == "link")
        return next((one for one in links if f">{label}<" in one.body), None)

    def _use(self, control, text, sentence):
        name, rest = control["name"], re.sub(r"^[^›,]*", "", text)
        if control["type"] == "menu":
            self.opened = control["fields"]
            verb = sentence.split()[0]
            entries = [one for one in self.opened if one["label"].startswith(verb)]
            if rest.startswith("› "):
                self._press(rest[2:], sentence, self.opened)
            elif verb not in ("Press", "Choose"):
                assert entries, f"the menu {control['label']} has nothing to {verb}"
                self._use(entries[0], "", sentence)
        elif control["type"] == "form":
            self.form = self.page.ask("control", name=name, phase="open")["form"]
            if self.form.get("text") != "Preview":
                self._submit()
        elif control["type"] == "range":
            number = re.search(r" to (\d)\b", text)
            value = number[1] if number else control["max" if " up" in text else "min"]
            assert self.page.use(name, str(value)) == ""
        else:
            assert self.page.use(name) == ""

    def _submit(self):
        form, self.form = self.form, None
        values = {one["name"]: str(one["value"]) for one in form["fields"] if one["type"] != "note"}
        for name, value in values.items():
            values[name] = re.sub(r"(?m)^ *ready\n", lambda line: line[0] + self.block, value)
        assert self.page.use(form["name"], values) == ""


def _is_named(control, text):
    # The label of a menu can end in a count, as in "Members 2/3".
    label = re.sub(r" \d+/\d+$", "", control["label"])
    return bool(label) and text.startswith(label)
