"""Add the course's files to the fingerprints of released ones.

    python -m generators.course_fingerprints [CHECKOUT]

kubelab uses them to recognize unedited files where there is neither a record nor Git.
"""

from __future__ import annotations

import json
import sys
from pathlib import Path

from kubelab.learn.workspace import course_files


def add_fingerprints(source: Path) -> None:
    """Add each file of a checkout, both as an original and with the links of a copy."""
    course = course_files.read_course(source)
    course = {name: data for name, data in course.items() if not name.startswith("docs/")}
    known = course_files.list_fingerprints(course)
    for name in course:
        original = (source / "notebooks" / name).read_bytes()
        known[name].append(course_files.fingerprint(name, original))
    rows = [f" {json.dumps(name)}: {json.dumps(sorted({*known[name]}))}" for name in sorted(known)]
    course_files.RELEASED_FINGERPRINTS.write_bytes(("{\n" + ",\n".join(rows) + "\n}\n").encode())


if __name__ == "__main__":
    add_fingerprints(Path(sys.argv[1]) if sys.argv[1:] else course_files.SOURCE)
