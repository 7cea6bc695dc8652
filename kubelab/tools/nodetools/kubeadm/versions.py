"""Parse and compare Kubernetes versions, as kubeadm does.

Upstream: k8s.io/apimachinery/pkg/util/version.
"""

from __future__ import annotations

from typing import NamedTuple

from kubelab.api.release import PREVIOUS
from kubelab.node.kubeadm import packages
from kubelab.tools.nodetools.requests import ProgramRun


class Release(NamedTuple):
    """A version such as `v1.20.3`."""

    major: int
    minor: int
    patch: int

    def __str__(self) -> str:
        return f"v{self.major}.{self.minor}.{self.patch}"


def parse_release(text: str) -> Release | None:
    """Parse a version, or return None if it is invalid."""
    parts = text.removeprefix("v").split(".")
    if len(parts) != 3 or not all(part.isdigit() for part in parts):
        return None
    return Release(*map(int, parts))


def get_installed_release(run: ProgramRun) -> Release:
    """Return the installed version of kubeadm."""
    files = run.script.files
    version = run.call_once(
        lambda: packages.get_installed_version(files.text(packages.DPKG), "kubeadm")
    )
    return parse_release(version) or Release(1, PREVIOUS.number, PREVIOUS.patch)


def get_latest_patch_release(minor: int) -> Release | None:
    """Return the latest patch release of a minor version."""
    releases = packages.RELEASES.get(f"1.{minor}")
    return parse_release(releases[-1]) if releases else None
