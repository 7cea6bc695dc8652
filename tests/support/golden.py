"""Golden files that hold one section for each case of a test file."""

import re
import time
from contextlib import contextmanager

LOCK_ATTEMPTS = 500


def read_section(folder, item, replacement=None):
    """Return the section of a case, after rewriting it if a replacement is given.

    Rewriting drops empty sections and those of deleted tests, but keeps those of unselected ones.
    """
    path = folder / f"{item.path.stem.removeprefix('test_')}.txt"
    if replacement is None:
        return _read_sections(path).get(item.name, "")
    with _locked(path):
        sections = _read_sections(path) | {item.name: replacement}
        cases = {case.name for case in item.parent.collect()}
        names = sorted(name for name in cases if sections.get(name))
        content = "\n".join(f"## {name}\n{sections[name]}\n" for name in names)
        path.write_text(content, "utf-8", newline="\n")
    return replacement


def _read_sections(path):
    parts = re.split(r"(?m)^## (.*)\n", path.read_text("utf-8") if path.exists() else "")
    return dict(zip(parts[1::2], map(str.rstrip, parts[2::2]), strict=True))


@contextmanager
def _locked(path):
    """Keep xdist's other processes from rewriting the same file."""
    lock = path.with_suffix(".lock")
    for _ in range(LOCK_ATTEMPTS):
        try:
            lock.mkdir(parents=True)
            break
        except FileExistsError:
            time.sleep(0.02)
    else:
        raise TimeoutError(f"remove {lock}, which an interrupted run has left behind")
    try:
        yield
    finally:
        lock.rmdir()
