"""A program that moves a view without `by` lands where it did in release ab7a3c9.

`ab7a3c9/record_steps.py` recorded the programs, and describes the scenes.
"""

import json
from pathlib import Path

import pytest

from tests.compat.ab7a3c9.record_steps import Scene

SCENES = json.loads((Path(__file__).parent / "ab7a3c9/steps.json").read_text())


@pytest.mark.promise
@pytest.mark.slow
@pytest.mark.parametrize("name", SCENES, ids=lambda name: name.replace(" ", "-"))
def test_a_program_lands_where_it_did(name):
    for program in SCENES[name]:
        scene, lines = Scene(name), []
        for line, landing in program:
            lines.append(line)
            assert scene.run(line) == landing, f"after {', '.join(lines)}"
