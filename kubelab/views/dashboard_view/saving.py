"""The workbench's Save button."""

from __future__ import annotations

from base64 import b64encode
from itertools import count
from pathlib import Path
from tempfile import TemporaryDirectory

from kubelab.views.core.controls.control import Control, Refused, make_field
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.view import View

SUFFIX = ".kubelab"


def build_save_form(view: View) -> Control:
    """Return the form that saves the cluster, as `Cluster.save` does."""

    def list_fields() -> list[Control]:
        names = (f"cluster{number if number > 1 else ''}{SUFFIX}" for number in count(1))
        name = get_journal(view.cluster).saved_as or next(n for n in names if not Path(n).exists())
        replaces = Control("replaces", "Replace an existing file", "toggle", False)
        fields = [make_field("file", "File", name, 220)]
        return fields if get_journal(view.cluster).downloads else [*fields, replaces]

    return Control("save", "Save", "form", text="Save", fields=list_fields, apply=_save)


def _save(view: View, file: str, replaces: str = "") -> None:
    journal, name = get_journal(view.cluster), file.strip().removesuffix(SUFFIX) + SUFFIX
    if Path(name).name == SUFFIX:
        raise Refused(f"Enter a file name, such as week3{SUFFIX}.")
    if journal.downloads:
        with TemporaryDirectory() as folder:
            report = journal.save_cluster(Path(folder, f"cluster{SUFFIX}"))
            data = b64encode(report.path.read_bytes()).decode()
        view.outermost.live.reply["download"] = {"name": name, "data": data}
    elif Path(name).expanduser().exists() and not replaces and name != journal.saved_as:
        raise Refused(f"{name} already exists. Choose another name, or allow replacing it.")
    else:
        report = view.cluster.save(name)
    journal.saved_as = name
    omissions = f" Not saved: {'; '.join(report.not_saved)}" if report.not_saved else ""
    view.alert = f"Saved. To continue later, run Cluster.open({name!r}).show().{omissions}"
