"""Recognize a lookup that went as it did because CoreDNS still uses an earlier Corefile."""

from __future__ import annotations

from zlib import crc32

from kubelab.api.objects import get
from kubelab.explain.records.corefile import COREFILE, find_corefile_error
from kubelab.explain.records.holds import find_subject
from kubelab.explain.traffic.dns.cause import Cause, Decider
from kubelab.explain.traffic.dns.record import LookupRecord, Query
from kubelab.explain.traffic.dns.rehearsal import has_same_result, remember, repeat_lookup


def find_unloaded_corefile(record: LookupRecord, query: Query) -> Cause | None:
    """Return the stored Corefile as the cause, if loading it would change the lookup's result."""
    text = _find_other_text(record, query)
    if text is None or find_corefile_error(record.cluster, text):
        return None
    if not remember(record, text, lambda: _changes_lookup(record, text)):
        return None
    why = "The kubelet has to update the file, and CoreDNS to reload it, in up to two minutes."
    title = "CoreDNS has not loaded the changed Corefile yet"
    if not query.response["loaded"][1]:
        title = "CoreDNS has not loaded the changed Corefile"
        why = "Its old Corefile has no reload plugin, so only a restart loads the new one."
    return Cause(Decider.NOT_LOADED, title, why, query)


def find_rejection(record: LookupRecord, query: Query) -> str:
    """Return the stored Corefile's error, if any. What that Corefile would answer is unknown."""
    text = _find_other_text(record, query)
    return "" if text is None else find_corefile_error(record.cluster, text).rstrip(".")


def _find_other_text(record: LookupRecord, query: Query) -> str | None:
    if "loaded" not in query.response or record.hides_causes:
        return None
    text = get(find_subject(record.problems.stored.moment, COREFILE), "data", "Corefile")
    return (
        None
        if text is None or crc32(text.encode(errors="replace")) == query.response["loaded"][0]
        else text
    )


def _changes_lookup(record: LookupRecord, text: str) -> bool:
    changed = repeat_lookup(record, text)
    if changed is None or has_same_result(record, changed):
        return False
    # Any reload empties the caches, and any repetition may pick another upstream server.
    unchanged = repeat_lookup(record)
    return unchanged is not None and not has_same_result(unchanged, changed)
