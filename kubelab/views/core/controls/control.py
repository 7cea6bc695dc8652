"""The declaration of a control, and helpers that build its commands."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, TypeVar

import yaml

from kubelab.api.objects import name_of, thaw
from kubelab.views.core.arguments import Misuse
from kubelab.views.core.controls.manifest_files import ManifestCommand, abbreviate

if TYPE_CHECKING:
    from kubelab.views.core.view import View

Commands = str | Sequence[str]
# The text of one field, or the texts of a form's fields by name.
Value = str | Mapping[str, str]
T = TypeVar("T")

_SENT_FIELDS = ("text", "options", "width", "title", "style", "previews", "submits", "file")


class Refused(Misuse):
    """An action did not happen. `offers` has the label and name of each way to go on."""

    def __init__(self, text: str, *offers: tuple[str, str]) -> None:
        super().__init__(text)
        self.offers = offers


# Not frozen, because each step builds dozens, and freezing makes that several times slower.
@dataclass
class Control:
    """A `button`, `text`, `area`, `choice`, `toggle`, `range`, `stepper`, `form`, `menu` or `note`.

    Attributes:
        name: The identifier, which is unique in its view or, for a field, in its form.
        text: The readout of a range, the label of the button that submits a form, what a still
            picture shows in the place of a menu, or the text of an `area` that is being previewed.
        fields: The entries of a menu or the fields of a form, or a function that returns them.
        run: The commands, or a pure function that builds them from the value. A form passes a
            keyword for each field. A control without `run` only changes its view, through `apply`
            or else `Kind.use`.
        seconds: The time that passes after the commands.
        then: Moves the view afterward. It also receives the earlier length of the trace.
        keeps_failure: Whether a command that fails is a result to look at, and is not rolled back.
        previews: Whether a range runs its commands on a fork while it is dragged, or a form
            only opens a preview, so that the editor keeps its text as a draft.
        applies: The name and the text of such a draft, which this control makes real.
        submits: The name of a text field. If the user has edited it, this button submits that
            field instead, as Enter would, and shows its `text` as its label.
        file: For an `area` that is not a manifest, the file's name and the line at which it opens.
        check: For a form with such an `area`, returns the line and the text of each error.
        style: `primary` for a solid blue button, `link` for a blue text button, `strong` for a
            bold note, and `plain` for a menu without an arrow. A button or toggle with the style
            `piece` is not drawn. Instead, a click or Enter on the piece that `at` names uses it.
            That piece needs a kind, a name and a label, and is never selected.
        width: On the picture, the width of the whole control, with its label and readout.
            Elsewhere, the width of its field.
        place: The menu that holds the control: `more` for ⋯, or `selection` for that of the
            selected item. The workbench's `header` is its row of tabs. An `unlisted` control
            can only be used by its name.
        at: The key of a piece and an offset, to put the control on the picture instead, where it
            is 26 px high. A negative x aligns its right edge with that of the piece. An empty key
            stands for the whole picture.
    """

    name: str
    label: str
    type: str = "button"
    value: str | float | None = ""
    text: str = ""
    options: Sequence[str] = ()
    min: float = 0
    max: float = 100
    step: float = 1
    width: float = 0
    title: str = ""
    style: str = ""
    fields: Sequence[Control] | Callable[[], Sequence[Control]] = ()
    run: Commands | Callable[..., Commands] | None = None
    apply: Callable[..., object] | None = None
    hint: str = ""
    seconds: float = 0
    then: Callable[[View, int], object] | None = None
    keeps_failure: bool = False
    shows_output: bool = False
    previews: bool = False
    applies: tuple[str, str] | None = None
    place: str = "more"
    at: tuple[str, float, float] | None = None
    submits: str = ""
    file: tuple[str, int] | None = None
    check: Callable[[str], list[tuple[int, str]]] | None = None

    def list_fields(self) -> Sequence[Control]:
        return self.fields() if callable(self.fields) else self.fields

    def fill_form(self, value: Value) -> dict[str, str]:
        """Return the value of each field, using the default for those that are not given."""
        given = {} if isinstance(value, str) else value
        return {
            field.name: format_value(given.get(field.name, field.value))
            for field in self.list_fields()
            if field.type != "note"
        }

    def call(self, function: Callable[..., T], value: Value, *args: object) -> T:
        """Call `run` or `apply` with a value."""
        if self.type == "form":
            return function(*args, **self.fill_form(value))
        return function(*args, format_value(value))

    def build_commands(self, value: Value) -> list[str]:
        """Return the commands for a value. Raises ValueError if it cannot be used."""
        commands = self.call(self.run, value) if callable(self.run) else self.run or ()
        return [commands] if isinstance(commands, str) else list(commands)

    def describe(self, value: Value) -> str:
        """Return what would run for a value, or an empty string if the value cannot be used."""
        try:
            return self.hint or "\n".join(map(abbreviate, self.build_commands(value)))
        except ValueError:
            return ""

    def to_json(self) -> dict[str, object]:
        """Return the data for the page, which asks for a form's fields when it opens the form."""
        data: dict[str, object] = {"name": self.name, "label": self.label, "type": self.type}
        data |= {name: value for name in _SENT_FIELDS if (value := getattr(self, name))}
        data |= {"value": self.value, "runs": self.run is not None}
        if self.type in ("range", "stepper"):
            data |= {"min": self.min, "max": self.max, "step": self.step}
        if self.type == "menu":
            entries = (entry for entry in self.list_fields() if entry.place != "unlisted")
            data["fields"] = [entry.to_json() for entry in entries]
        elif self.type == "stepper":
            values = (float(self.value or 0) + change for change in (-self.step, self.step))
            data["hints"] = [self.describe(f"{value:g}") for value in values]
        elif self.type != "form":
            value = not self.value if self.type == "toggle" else self.value
            data["hint"] = self.describe(format_value(value))
        return data


def format_value(value: object) -> str:
    """Convert a value to the text that the page would send for it."""
    if value is None or isinstance(value, bool):
        return "true" if value else ""
    return str(value)


def iter_controls(controls: Iterable[Control]) -> Iterator[Control]:
    """Iterate over the controls that can be used, including those inside menus."""
    for control in controls:
        if control.type == "menu":
            yield from iter_controls(control.list_fields())
        elif control.type != "note":
            yield control


def make_menu(name: str, label: str, *entries: Control) -> Control:
    return Control(name, label, "menu", fields=entries)


def make_form(name: str, label: str, run: Callable[..., Commands], *fields: Control) -> Control:
    return Control(name, label, "form", run=run, fields=fields)


def make_field(name: str, label: str, value: object = "", width: float = 90) -> Control:
    return Control(name, label, "text", format_value(value), width=width)


def make_choice(name: str, label: str, *options: str) -> Control:
    return Control(name, label, "choice", options[0], options=options)


def parse_count(text: str, label: str, most: int = 1000) -> int:
    """Parse a field that holds a whole number."""
    if not text.strip().isdecimal() or len(text) > 12 or int(text) > most:
        raise Misuse(f"{label} must be a whole number from 0 to {most:,}, got {text[:40]!r}")
    return int(text)


def parse_word(text: str, label: str) -> str:
    """Parse a field that becomes an operand, and so must not be taken for an option."""
    if text.strip()[:1] in ("", "-"):
        raise Misuse(f"{label} must not be empty or begin with a hyphen")
    return text.strip()


def parse_labels(text: str) -> dict[str, str]:
    """Parse labels in the form `app=web, tier=front`."""
    labels = {}
    for word in text.replace(",", " ").split():
        key, sign, labels[word.partition("=")[0]] = word.partition("=")
        if not sign or key[:1] in ("", "-"):
            raise Misuse(f"{word!r} is not a valid label; use the form app=web, tier=front")
    return labels


def format_labels(labels: Mapping[str, str] | None) -> str:
    return ",".join(f"{key}={value}" for key, value in sorted((labels or {}).items()))


def join_command(*words: object) -> str:
    """Quote words for the shell, and join them into a command."""
    return shlex.join(map(str, words))


def apply_manifest(manifest: Mapping[str, object], verb: str = "apply") -> str:
    """Return the kubectl command for an object, whose file is named after it."""
    obj = thaw(manifest)
    text = yaml.safe_dump(obj, sort_keys=False)
    return ManifestCommand.build(verb, text, f"{name_of(obj)}-{obj['kind']}")
