"""Check that a generator was given the package that the release table names."""

from __future__ import annotations

import json
import tarfile
import zipfile
from email.parser import BytesParser
from pathlib import Path

from kubelab.api.release import GENERATOR_INPUTS


def read_identity(package: Path) -> tuple[str, str]:
    """Return the name and version in the metadata of a wheel or of an npm package."""
    if zipfile.is_zipfile(package):
        with zipfile.ZipFile(package) as wheel:
            (member,) = (one for one in wheel.namelist() if one.endswith(".dist-info/METADATA"))
            fields = BytesParser().parsebytes(wheel.read(member))
        return fields["Name"].replace("_", "-"), fields["Version"]
    with tarfile.open(package) as archive:
        file = archive.extractfile("package/package.json")
        manifest = json.load(file) if file else {}
    return manifest["name"], manifest["version"]


def require_input(generator: str, package: Path) -> None:
    """Exit unless a file is the package that the release table names for a generator."""
    expected = GENERATOR_INPUTS[generator]
    try:
        actual = read_identity(package)
    except (OSError, KeyError, ValueError, tarfile.TarError):
        actual = (str(package), "(not a wheel or an npm package)")
    if actual != expected:
        raise SystemExit(
            f"generators.{generator} needs {' '.join(expected)}, got {' '.join(actual)}; "
            "see GENERATOR_INPUTS in kubelab/api/release.py"
        )
