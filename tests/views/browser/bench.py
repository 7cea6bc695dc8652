"""Use the controls of a view on any page, with the mouse or with the keyboard alone."""

from __future__ import annotations

import json
import re

# The button starts with "In the past" only where it has the room.
GO_TO_NOW = re.compile("Go to now$")
IDLE = """async root => {
  while (root.matches("[aria-busy], [data-moving]")) await new Promise(go => setTimeout(go, 15));
}"""
# The key that brings the focus closer to an element, or null if it has the focus.
NEXT_KEY = """target => {
  const active = document.activeElement;
  if (active === target) return null;
  if (active.closest(".kl-open-menu")) return target.closest(".kl-open-menu") ? "Tab" : "Escape";
  if (active.matches(".ke-text") && active.toggleAttribute("data-escaped")) return "Escape";
  const isAhead = active.compareDocumentPosition(target) & Node.DOCUMENT_POSITION_FOLLOWING;
  if ([active, target].every(one => one.matches("g[data-name]"))
    || [active, target].every(one => one.closest(".kl-track")))
    return isAhead ? "ArrowDown" : "ArrowUp";
  return isAhead ? "Tab" : "Shift+Tab";
}"""
CLOSED_MENU = (
    "xpath=ancestor::details[not(@open)]/summary"
    " | ancestor::*[contains(@class, 'kl-entries')]/parent::*[@class='kl-dropdown']/button"
)
IS_BEHIND_START = """target =>
  Boolean(target.closest("[data-questions=start] :is(.kl-drawing, .kl-bar)"))"""
IS_BEHIND_MENU = """target => Boolean(document.activeElement.closest(".kl-open-menu"))
  && !target.closest(".kl-open-menu")"""


class Bench:
    """A driver for the `.kl` element of a Playwright locator."""

    def __init__(self, root, *, keyboard=False, notebook=None):
        self.root, self.page, self.keyboard, self.notebook = root, root.page, keyboard, notebook

    def wait(self):
        self.root.evaluate(IDLE)
        return self

    def python(self, code):
        """Return the value of an expression in the notebook's kernel."""
        text = self.notebook.python(f"'=' + __import__('json').dumps(({code}), default=str)")
        assert text.startswith("="), text
        return json.loads(text[1:])

    def _reach(self, element):
        if not self.root.evaluate("root => root.contains(document.activeElement)"):
            self.root.focus()
        for _ in range(200):
            if (key := element.evaluate(NEXT_KEY)) is None:
                return
            self.page.keyboard.press(key)
        raise AssertionError(f"the keyboard does not reach {element}")

    def _reveal(self, target):
        """Open the menus that hold a control, from the outermost one."""
        if target.evaluate(IS_BEHIND_START):
            self.press("Show the empty cluster")
        if target.evaluate(IS_BEHIND_MENU):
            self.page.keyboard.press("Escape")
        while (opener := target.locator(CLOSED_MENU).first).count():
            self._hit(opener.element_handle())

    def _hit(self, element, key="Enter"):
        if self.keyboard:
            self._reach(element)
            self.page.keyboard.press(key)
        else:
            element.click(timeout=30_000)

    def _activate(self, target, key="Enter"):
        self._reveal(target)
        self._hit(target.element_handle(timeout=20_000), key)
        return self.wait()

    def press(self, label):
        """Press a button, opening its menus first if necessary."""
        buttons = self.root.get_by_role("button", name=label, exact=True)
        if not buttons.count():
            buttons = self.root.get_by_role("button", name=label, exact=True, include_hidden=True)
        # Opening a menu moves its entries, which may change which button is the first.
        buttons.first.evaluate("button => button.dataset.target = ''")
        target = self.root.locator("[data-target]")
        self._reveal(target)
        element = target.element_handle()
        element.evaluate("button => delete button.dataset.target")
        self._hit(element)
        return self.wait()

    def tab(self, label):
        """Open a tab, or the pane `Keys` or `Members` of the etcd tab."""
        if label not in ("Keys", "Members"):
            return self._activate(self.root.locator(f'.kl-tabs button:text-is("{label}")'))
        pane = self.tab("etcd").root.locator(f'.kl-placed > button:text-is("{label}")')
        return self._activate(pane) if pane.count() else self

    def list_menu(self):
        """Return the labels in the menu that is open."""
        entries = ".kl-open-menu > .kl-entries > :not(.kl-note)"
        return [text.split("\n")[0] for text in self.root.locator(entries).all_inner_texts()]

    def finish(self):
        return self.press("Skip to the end of the story")

    def select(self, kind, name):
        piece = self.root.locator(f'g[data-kind="{kind}"][data-name="{name}"]').first
        label = piece.locator("text")
        return self._activate(piece if self.keyboard or not label.count() else label.first)

    def find(self, name):
        return self.root.locator(f'[data-input="{name}"]').first

    def use(self, name, value=None, /, **fields):
        """Press, set or fill in and submit a control."""
        control = self.find(name)
        kind = control.get_attribute("data-type", timeout=20_000)
        if key := control.evaluate("field => field.closest('[data-piece]')?.dataset.piece"):
            if kind != "toggle" or value is None or control.is_checked() != bool(value):
                self._activate(self.root.locator(f'g[data-key="{key}"]'))
        elif kind in ("button", "form"):
            self._activate(control)
        else:
            self._set(control, value)
        if kind in ("text", "stepper"):
            self.page.keyboard.press("Enter")
        if kind == "form":
            for field, text in fields.items():
                self._set(
                    self.root.locator(f':is(.kl-form, .kl-editor) [data-input="{field}"]'), text
                )
            self._activate(self.root.locator("[data-submit]"))
        return self.wait()

    def _set(self, field, value):
        kind, keys = field.get_attribute("data-type", timeout=20_000), self.page.keyboard
        self._reveal(field)
        if kind == "toggle":
            if value is None or field.is_checked() != bool(value):
                self._activate(field, "Space")
        elif not self.keyboard:
            (field.select_option if kind == "choice" else field.fill)(str(value))
        elif kind in ("choice", "range"):
            self._reach(field.element_handle())
            if kind == "choice":
                options = field.locator("option").all_text_contents()
                distance = options.index(field.input_value()) - options.index(str(value))
            else:
                step = float(field.get_attribute("step"))
                distance = round((float(value) - float(field.input_value())) / step)
            for _ in range(abs(distance)):
                keys.press("ArrowUp" if distance > 0 else "ArrowDown")
        else:
            self._reach(field.element_handle())
            keys.press("Control+a")
            keys.insert_text(str(value))

    def drag(self, name, *values, release=True):
        """Move a slider through some values without waiting for the replies in between."""
        field = self.find(name)
        for value in values:
            if self.keyboard:
                self._set(field, value)
            else:
                move = "(e, value) => { e.value = value; e.dispatchEvent(new Event('input')); }"
                field.evaluate(move, value)
        if release and not self.keyboard:
            field.dispatch_event("change")
        return self.wait()

    def type(self, line):
        field = self.root.get_by_label("Command line")
        field.fill(line)
        field.press("Enter")
        return self.wait()

    def _read(self, selector):
        return "\n".join(self.root.locator(selector).all_text_contents())

    @property
    def error(self):
        return self._read(".kl-refusal-text, .ke-problem, .kl-editor-note:not(:empty)")

    @property
    def command(self):
        return self._read(".kl-command")

    @property
    def sentence(self):
        return self._read(".kl-sentence p")

    @property
    def drawn(self):
        return self._read(".kl-drawing text")
