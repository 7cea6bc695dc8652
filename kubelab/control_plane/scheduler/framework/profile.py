"""Scheduling profiles: the plugins at each extension point, with their order and weights.

A pod selects a profile with `schedulerName`. The default profile enables the plugins in
`DEFAULT_PLUGINS`, in that order, at every extension point that they implement.

Upstream: pkg/scheduler/apis/config/v1/default_plugins.go and framework/runtime.
"""

from __future__ import annotations

import inspect
from collections.abc import Iterable, Mapping
from typing import Any, cast

from kubelab.api.objects import EMPTY, Obj
from kubelab.control_plane.scheduler.backend.cluster_events import NODE, NODE_ADDED, TAINT
from kubelab.control_plane.scheduler.framework.interface import (
    POINTS,
    Plugin,
    implements_extension_point,
)
from kubelab.control_plane.scheduler.framework.plugin_errors import GuardedPlugin
from kubelab.control_plane.scheduler.plugins.balancedallocation import (
    NodeResourcesBalancedAllocation,
)
from kubelab.control_plane.scheduler.plugins.defaultbinder import DefaultBinder
from kubelab.control_plane.scheduler.plugins.defaultpreemption import DefaultPreemption
from kubelab.control_plane.scheduler.plugins.dynamicresources import DynamicResources
from kubelab.control_plane.scheduler.plugins.imagelocality import ImageLocality
from kubelab.control_plane.scheduler.plugins.interpodaffinity import InterPodAffinity
from kubelab.control_plane.scheduler.plugins.nodeaffinity import NodeAffinity
from kubelab.control_plane.scheduler.plugins.nodedeclaredfeatures import NodeDeclaredFeatures
from kubelab.control_plane.scheduler.plugins.nodename import NodeName
from kubelab.control_plane.scheduler.plugins.nodeports import NodePorts
from kubelab.control_plane.scheduler.plugins.noderesourcesfit import NodeResourcesFit
from kubelab.control_plane.scheduler.plugins.nodeunschedulable import NodeUnschedulable
from kubelab.control_plane.scheduler.plugins.nodevolumelimits import NodeVolumeLimits
from kubelab.control_plane.scheduler.plugins.podtopologyspread import PodTopologySpread
from kubelab.control_plane.scheduler.plugins.prioritysort import PrioritySort
from kubelab.control_plane.scheduler.plugins.schedulinggates import SchedulingGates
from kubelab.control_plane.scheduler.plugins.tainttoleration import TaintToleration
from kubelab.control_plane.scheduler.plugins.volumebinding import VolumeBinding
from kubelab.control_plane.scheduler.plugins.volumerestrictions import VolumeRestrictions
from kubelab.control_plane.scheduler.plugins.volumezone import VolumeZone
from kubelab.sim.kernel import Component

DEFAULT_NAME = "default-scheduler"

# The plugins of the default profile in order, with their score weights.
DEFAULT_PLUGINS: tuple[tuple[type[Plugin], int], ...] = (
    (SchedulingGates, 0),
    (PrioritySort, 0),
    (NodeName, 0),
    (NodeUnschedulable, 0),
    (TaintToleration, 3),
    (NodeAffinity, 2),
    (NodePorts, 0),
    (NodeResourcesFit, 1),
    (VolumeRestrictions, 0),
    (NodeVolumeLimits, 0),
    (VolumeBinding, 1),
    (VolumeZone, 0),
    (PodTopologySpread, 2),
    (InterPodAffinity, 2),
    (DynamicResources, 2),
    (NodeDeclaredFeatures, 0),
    (DefaultPreemption, 0),
    (NodeResourcesBalancedAllocation, 1),
    (ImageLocality, 1),
    (DefaultBinder, 0),
)

REGISTRY: dict[str, type[Plugin]] = {kind.name: kind for kind, _ in DEFAULT_PLUGINS}


class Profile:
    """The plugins at each extension point, with weights that apply only to Score."""

    def __init__(
        self,
        name: str,
        points: Mapping[str, list[tuple[str, int]]],
        args: Mapping[str, Obj] | None = None,
        percentage: int | None = None,
        registry: Mapping[str, type[Plugin]] = REGISTRY,
        scheduler: Component | None = None,
    ) -> None:
        self.name = name
        self.percentage = percentage
        self.plugins: dict[str, Plugin] = {}
        self.listeners: dict[tuple[str, str], tuple[str, ...]] = {}
        self.points = {point: list(points.get(point, ())) for point in POINTS}
        for entries in points.values():
            for plugin_name, _ in entries:
                if plugin_name not in self.plugins:
                    plugin_args = (args or {}).get(plugin_name, EMPTY)
                    kind = registry[plugin_name]
                    if kind.built_in or scheduler is None:
                        self.plugins[plugin_name] = kind(plugin_args)
                    else:
                        guarded = GuardedPlugin(scheduler, kind, *_select_args(kind, plugin_args))
                        self.plugins[plugin_name] = cast(Plugin, guarded)
        # Use lists at every level, because forking a simulation copies lists but shares tuples.
        self._standing: dict[str, list[list[Any]]] = {
            point: [[self.plugins[name], weight] for name, weight in entries]
            for point, entries in self.points.items()
        }

    def get_plugins(self, point: str) -> list[list[Any]]:
        """Return the plugins at an extension point, in order, with their weights.

        Do not modify them.
        """
        return self._standing[point]

    def waits_for(self, refused_by: Iterable[str]) -> tuple[str, ...]:
        """Return the resources whose events these plugins subscribe to, in order."""
        subscriptions = [self.plugins[name].events for name in refused_by if name in self.plugins]
        return tuple(dict.fromkeys(resource for events in subscriptions for resource, _ in events))

    def get_plugins_for_event(self, event: tuple[str, str]) -> tuple[str, ...]:
        """Return the plugins that subscribe to a (resource, action) event.

        A plugin that subscribes to added nodes also receives taint changes, because removing a
        taint can make a node available as if it were new.
        """
        names = self.listeners.get(event)
        if names is None:
            wanted = (event, NODE_ADDED) if event == (NODE, TAINT) else (event,)
            names = self.listeners[event] = tuple(
                name
                for name, plugin in self.plugins.items()
                if any(item in plugin.events for item in wanted) or _hears_all_events(plugin)
            )
        return names


def _hears_all_events(plugin: Plugin) -> bool:
    """Check for a user's filter that lists no events. As in kube-scheduler, any event may help."""
    return not plugin.built_in and not plugin.events and hasattr(plugin, "filter")


def _select_args(kind: type[Plugin], args: Obj) -> tuple[Obj, ...]:
    """Return the arguments for a user's constructor, which need not take the plugin's `args`."""
    return (args,) if inspect.signature(kind).parameters else ()


def get_default_points() -> dict[str, list[tuple[str, int]]]:
    """Return the default profile's plugins by extension point."""
    return {
        point: [
            (kind.name, weight or 1) for kind, weight in DEFAULT_PLUGINS if _implements(kind, point)
        ]
        for point in POINTS
    }


def _implements(kind: type[Plugin], point: str) -> bool:
    return hasattr(kind, POINTS[point])


def default_profile() -> Profile:
    """Build the profile that a scheduler uses without a configuration."""
    return Profile(DEFAULT_NAME, get_default_points())


__all__ = [
    "DEFAULT_NAME",
    "REGISTRY",
    "Profile",
    "get_default_points",
    "default_profile",
    "implements_extension_point",
]
