"""Load `old_links.py`, which is next to this file, as an extension of the Jupyter server."""

import sys
from pathlib import Path

sys.path.append(str(Path(__file__).parent))
get_config().ServerApp.jpserver_extensions.update({"old_links": True})  # noqa: F821
