"""The less common requests and responses of etcd's Cluster and Maintenance services.

Field names match etcd's. The status, member list and snapshot messages, which ordinary clients also
use, are in `records.py`.

Upstream: `rpc.proto` in go.etcd.io/etcd/api/v3. Downgrades are not supported.
"""

from __future__ import annotations

from typing import NamedTuple

from kubelab.control_plane.etcd.records import EtcdMember, ResponseHeader
from kubelab.sim.interface.results import display_briefly

ALARM_ACTIONS = ("GET", "ACTIVATE", "DEACTIVATE")
ALARMS = ("NONE", "NOSPACE", "CORRUPT")


class AlarmMember(NamedTuple):
    """An alarm and the member that raised it."""

    memberID: int = 0
    alarm: str = "NONE"


class AlarmRequest(NamedTuple):
    action: str = "GET"
    memberID: int = 0
    alarm: str = "NONE"


@display_briefly
class AlarmResponse(NamedTuple):
    header: ResponseHeader
    alarms: tuple[AlarmMember, ...] = ()


class DefragmentRequest(NamedTuple):
    pass


class DefragmentResponse(NamedTuple):
    header: ResponseHeader


class HashKVRequest(NamedTuple):
    revision: int = 0


class HashKVResponse(NamedTuple):
    header: ResponseHeader
    hash: int = 0
    compact_revision: int = 0
    hash_revision: int = 0


class MoveLeaderRequest(NamedTuple):
    targetID: int = 0


class MoveLeaderResponse(NamedTuple):
    header: ResponseHeader


class MemberAddRequest(NamedTuple):
    peerURLs: tuple[str, ...] = ()
    isLearner: bool = False
    # Not part of etcd's request: the new member's component, if it is not the host of its URL.
    component: str = ""


@display_briefly
class MemberAddResponse(NamedTuple):
    header: ResponseHeader
    member: EtcdMember = EtcdMember()
    members: tuple[EtcdMember, ...] = ()


class MemberRemoveRequest(NamedTuple):
    ID: int = 0


class MemberPromoteRequest(NamedTuple):
    ID: int = 0


@display_briefly
class MembersResponse(NamedTuple):
    """The response to removing or promoting a member."""

    header: ResponseHeader
    members: tuple[EtcdMember, ...] = ()
