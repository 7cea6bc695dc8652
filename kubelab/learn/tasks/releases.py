"""Which releases of kubelab made the changes in a piece of work.

A replay has only today's behavior, so work that was right with another release can fail. Attempts
and links therefore store their releases. Anyone can edit those, so they never earn points.

## Which work goes to review

An attempt or a link stores the releases that made its changes. A patch release counts as another
release, and so does the unknown one of work from 0.12.0 or earlier. Continuing the work keeps its
releases, and Start over clears them. Work that only looks still gets zero, and so does a solution
that was opened before any pass. A link stores no pass, so it also goes to review if its solution
follows a Check from another release that now fails.

A manifest stores no release, so it is marked by today's rules, and a wrong one gets zero.

Some earlier work differs in other ways:

- Work from 0.3.0: It has no recorded predictions.
- A letter, as in `predict("07.a", "b")`: It selects the option that once had that letter, which
  need not be option 2.
- A link from 0.5.0 or earlier: Opening the solution costs the mark even after a pass.
- A link with a single manifest: The manifest becomes `~/manifest.yaml`.
- A work file from 0.6.0 or earlier: A pass in an unrestored notebook counts.
- Shared in 0.5.0 or earlier, or a single change made in 0.6.0 or 0.7.0: It is not reported as
  shared. The grader ignores a record's first ID, which until 0.5.0 came from commands that two
  students can have in common.
"""

from __future__ import annotations

import sys

# The release of work from kubelab 0.12.0 or earlier, which stored none.
UNKNOWN = "unknown"


def get_current() -> str:
    """Return this release. Every other version counts as another one, even a patch release."""
    return str(sys.modules["kubelab"].__version__)
