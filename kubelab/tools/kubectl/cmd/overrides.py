"""The `--overrides` flag and the label lists of `kubectl run` and `kubectl expose`.

Upstream: k8s.io/kubectl/pkg/cmd/util/override_options.go.
"""

from __future__ import annotations

import json
from typing import Any

from kubelab.api.objects import Obj, freeze
from kubelab.api.patching import patch, strategic
from kubelab.api.protobuf.declared import order_and_fill_fields
from kubelab.tools.kubectl.errors import make_command_error
from kubelab.tools.kubectl.resources import resolve_kind
from kubelab.tools.kubectl.session import Session


def parse_pairs(text: str) -> dict[str, str]:
    """Parse `a=b,c=d` into a dict."""
    return dict(pair.partition("=")[::2] for pair in text.split(",") if pair)


def apply_overrides(session: Session, obj: Any) -> Obj:
    """Return an object with the `--overrides` patch applied."""
    flags = session.flags
    result: Obj = freeze(obj)
    if not flags.has("overrides"):
        return result
    form = flags.get_string("override-type", "merge")
    try:
        change = json.loads(flags.get_string("overrides"))
    except ValueError:
        raise make_command_error("Invalid JSON Patch") from None
    if form == "json":
        result = patch.apply_json_patch(result, change)
    elif form == "strategic":
        result = strategic.strategic_merge_patch(
            result, change, resolve_kind(session, result["kind"])
        )
    elif form == "merge":
        result = patch.merge_patch(result, freeze(change))
    else:
        raise make_command_error(f"invalid override type: {form}")
    changed: Obj = freeze(order_and_fill_fields(result))
    return changed
