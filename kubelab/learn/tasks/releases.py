"""Which releases of kubelab made the changes in a piece of work.

A replay has only today's behavior, so work that was right with another release can fail. Attempts
and links therefore store their releases. Anyone can edit those, so they never earn points.

See also: `docs/reference/compatibility.md`.
"""

from __future__ import annotations

import sys

# The release of work from kubelab 0.12.0 or earlier, which stored none.
UNKNOWN = "unknown"


def get_current() -> str:
    """Return this release. Every other version counts as another one, even a patch release."""
    return str(sys.modules["kubelab"].__version__)
