"""What an app's recent requests did, for the requests of a load that do not run its code.

A request is recorded in segments, each of which ends with a call or with the response. Segments are
grouped by how the earlier calls of their request went, so a sampled request that meets a failure
continues as real ones did after the same failure.
"""

from __future__ import annotations

from math import log

from kubelab.node.runtime.work import CallHistory, RequestWork

# The CPU time that a Python web framework needs for a request, apart from the app's own code.
FRAMEWORK_SECONDS = 0.001
MAX_SAMPLES, MAX_GROUPS = 2000, 400
# Earlier samples are dropped when a streak of similar ones is less likely than this among them.
MIN_STREAK_PROBABILITY, MIN_STREAK = 1e-7, 8
# Memory must have grown in two consecutive windows of this many requests to count as a leak.
LEAK_WINDOW = 20

# A port, a method and a path. An empty path stands for all of them.
Endpoint = tuple[int, str, str]


class Profile:
    """The recent segments of one group."""

    def __init__(self) -> None:
        self.samples: list[RequestWork] = []
        self.kinds: list[tuple[int, int, int]] = []
        self.streak = 0


def update_profile(profile: Profile, work: RequestWork) -> None:
    """Add a segment, and forget the earlier ones if the app's behavior has clearly changed."""
    seconds = (work.cpu or 0.0) + work.delay + FRAMEWORK_SECONDS
    kind = (work.status, len(work.calls), round(log(seconds, 4)))
    profile.streak = streak = profile.streak + 1 if profile.kinds[-1:] == [kind] else 1
    profile.samples.append(work)
    profile.kinds.append(kind)
    keep, earlier = MAX_SAMPLES, len(profile.kinds) - streak
    if streak >= MIN_STREAK and earlier > 0:
        share = (profile.kinds.count(kind) - streak + 1) / (earlier + 1)
        keep = streak if share**streak < MIN_STREAK_PROBABILITY else keep
    del profile.samples[:-keep], profile.kinds[:-keep]


class Profiles:
    """The profiles of one app."""

    def __init__(self) -> None:
        self.groups: dict[tuple[Endpoint, CallHistory], Profile] = {}
        # The bytes that each recent request left behind.
        self.growth: dict[Endpoint, list[int]] = {}

    def add_segment(self, endpoint: Endpoint, history: CallHistory, work: RequestWork) -> None:
        for key in ((endpoint, history), ((*endpoint[:2], ""), history)):
            profile = self.groups[key] = self.groups.pop(key, Profile())
            update_profile(profile, work)
            if len(self.groups) > MAX_GROUPS:
                del self.groups[next(iter(self.groups))]

    def add_growth(self, endpoint: Endpoint, size: int) -> None:
        self.growth[endpoint] = [*self.growth.pop(endpoint, ()), size][-2 * LEAK_WINDOW :]
        if len(self.growth) > MAX_GROUPS:
            del self.growth[next(iter(self.growth))]

    def get_samples(self, endpoint: Endpoint, history: CallHistory) -> list[RequestWork]:
        """Return the samples of a path, or those of all paths if there are too many to record."""
        if len(self.groups) >= MAX_GROUPS and (endpoint, ()) not in self.groups:
            endpoint = (*endpoint[:2], "")
        profile = self.groups.get((endpoint, history))
        return profile.samples if profile else []

    def get_leak(self, endpoint: Endpoint) -> int:
        """Return the bytes that a request leaks."""
        growth = self.growth.get(endpoint, [])
        half = len(growth) // 2
        return max(0, min(sum(growth[:half]), sum(growth[half:]))) // half if half else 0
