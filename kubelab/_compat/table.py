"""The compatibility tables: where the modules and names of earlier releases are now.

When code moves, update the entries that point to it. Add an entry only for an offered name (see
docs/reference/compatibility.md). Remove the alias of an internal name together with its target.
"""

import json
from pathlib import Path

_FOLDER = Path(__file__).parent

# Old module path: current module path. A package's entry also covers its submodules.
MOVED: dict[str, str] = json.loads((_FOLDER / "moved_modules.json").read_bytes())

# A module that was split or became a package: the modules that now define its names.
SPLIT: dict[str, list[str]] = json.loads((_FOLDER / "split_modules.json").read_bytes())

# Current module path: its old names and their replacements. A replacement in another module is
# written "module:name", and a method is written "Class.old_name": "new_name".
RENAMED: dict[str, dict[str, str]] = json.loads((_FOLDER / "renamed_names.json").read_bytes())
