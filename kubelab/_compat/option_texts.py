"""The released wording of answer options that have since been reworded.

`predict` accepts an option's text as the answer, so learners' notebooks may contain these.
"""

import json
from pathlib import Path

# Question ID: option key: old text.
OLD_OPTION_TEXTS: dict[str, dict[str, str]] = json.loads(
    Path(__file__).with_suffix(".json").read_bytes()
)
