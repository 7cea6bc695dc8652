"""The metrics of an etcd member.

Upstream: metrics.go in server/etcdserver, server/storage/mvcc and server/storage/wal.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.control_plane.etcd.store.snapshot import estimate_size
from kubelab.sim.records.metrics import Family, counter, gauge

if TYPE_CHECKING:
    from kubelab.control_plane.etcd.server.member import Member


def collect(member: Member) -> list[Family]:
    raft, store = member.raft, member.store
    used = estimate_size(store)
    return [
        gauge("etcd_server_has_leader", "1 if this member knows a leader.", bool(raft.leader)),
        gauge("etcd_server_is_leader", "1 if this member is the leader.", member.is_leader),
        counter(
            "etcd_server_leader_changes_seen_total",
            "New leaders that this member has seen.",
            member.leader_changes,
        ),
        # Despite their names, these two are gauges in etcd.
        gauge("etcd_server_proposals_committed_total", "The commit index.", raft.commit),
        gauge("etcd_server_proposals_applied_total", "The applied index.", raft.applied),
        gauge("etcd_server_quota_backend_bytes", "The storage quota.", member.quota_bytes),
        gauge(
            "etcd_mvcc_db_total_size_in_bytes",
            "The size of the database file.",
            max(used, member.file_bytes),
        ),
        gauge("etcd_mvcc_db_total_size_in_use_in_bytes", "The part that is in use.", used),
        gauge("etcd_debugging_mvcc_current_revision", "The latest revision.", store.revision),
        gauge(
            "etcd_debugging_mvcc_compact_revision",
            "The revision of the last compaction.",
            max(store.compacted, 0),
        ),
        member.fsync_durations.collect(
            "etcd_disk_wal_fsync_duration_seconds", "Writes to the Raft log on a slow disk."
        ),
    ]
