"""Generate what only the site's manual has: the API as mkdocstrings draws it, and the decks."""

from __future__ import annotations

from pathlib import Path

from generators.reference_pages import iter_api
from kubelab.learn.decks import execution
from kubelab.learn.packs import course


def api() -> str:
    """Return a mkdocstrings directive for each public class and function."""
    return "\n".join(
        f"## {name}\n"
        if obj is None
        else f"::: {obj.__module__}.{obj.__qualname__}\n"
        f"    options: {{heading: '{name}', toc_label: '{name}', heading_level: {level}, "
        f"members: [{', '.join(members)}]}}\n"
        for name, level, obj, members in iter_api()
    )


def slide_links() -> str:
    """Link to each lesson's slides, which are added to the site after MkDocs has run."""
    links = []
    for key, name in list_deck_names().items():
        cells = execution.read_cells(course.NOTEBOOKS / course.NOTEBOOK_FILES[key])
        title = cells[0].source.partition("\n")[0].removeprefix("# ")
        plan = f'<a href="slides/{name}-plan.html">plan</a>'
        links.append(f'- `{key}`: <a href="slides/{name}.html">{title}</a> ({plan})')
    links.insert(-len(course.NUMBERED_LESSONS), "\nThe lessons in `more/` have them too:\n")
    return "\n".join(links)


def list_deck_names() -> dict[str, str]:
    """Name each lesson's deck. The numbered lessons keep the addresses that teachers link to."""
    names = {key: Path(course.NOTEBOOK_FILES[key]).stem for key in course.MAIN_LESSONS}
    names |= {key: key for key in (*course.FOLDER_LESSONS, course.LECTURE)}
    names |= {number: f"{number}-{topic}" for number, topic in course.NUMBERED_LESSONS.items()}
    return names | {"00": "00-tour"}
