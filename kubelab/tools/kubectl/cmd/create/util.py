"""Helpers for the subcommands of kubectl create.

Upstream: k8s.io/kubectl/pkg/cmd/create.
"""

from __future__ import annotations

from typing import Any


def new_object(api_version: str, kind: str, name: str, **metadata: Any) -> dict[str, Any]:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name, **metadata}}
