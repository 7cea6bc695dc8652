"""Parse a KubeSchedulerConfiguration into profiles with their plugins, weights and arguments.

As in kube-scheduler, the default plugins are merged with those that a profile enables and disables,
first for `multiPoint` and then for each extension point. An invalid configuration raises a
ValueError that names the field.

Upstream: pkg/scheduler/apis/config (v1, validation), and `expandMultiPointPlugins` in
framework/runtime.
"""

from __future__ import annotations

from collections.abc import Mapping
from difflib import get_close_matches
from typing import Any

from kubelab.api.formats import manifests
from kubelab.api.objects import EMPTY, Obj, freeze
from kubelab.api.patching.patch import merge_patch
from kubelab.control_plane.scheduler.config import plugin_args
from kubelab.control_plane.scheduler.framework.interface import POINTS, Plugin
from kubelab.control_plane.scheduler.framework.profile import (
    DEFAULT_NAME,
    DEFAULT_PLUGINS,
    REGISTRY,
    Profile,
)
from kubelab.sim.kernel import Component

API_VERSION = "kubescheduler.config.k8s.io/v1"
FIELDS = (
    "apiVersion",
    "kind",
    "parallelism",
    "percentageOfNodesToScore",
    "podInitialBackoffSeconds",
    "podMaxBackoffSeconds",
    "profiles",
    "extenders",
    "leaderElection",
    "clientConnection",
    "delayCacheUntilActive",
    "enableProfiling",
    "enableContentionProfiling",
)

SCORING_STRATEGIES = ("LeastAllocated", "MostAllocated")

Entries = list[tuple[str, int]]


class ProfileSettings:
    """A resolved profile: the plugins and weights at each extension point, and their arguments."""

    def __init__(
        self, name: str, points: dict[str, Entries], args: Obj, percentage: int | None
    ) -> None:
        self.name = name
        self.points = points
        self.args = args
        self.percentage = percentage


class SchedulerSettings:
    """The configuration of a scheduler."""

    def __init__(
        self,
        resolved: list[ProfileSettings],
        percentage: int = 0,
        initial_seconds: int = 1,
        max_seconds: int = 10,
        registry: Mapping[str, type[Plugin]] = REGISTRY,
    ) -> None:
        self.resolved = resolved
        self.percentage = percentage
        self.initial_seconds = initial_seconds
        self.max_seconds = max_seconds
        self.registry = dict(registry)
        timeouts = [
            resolved_profile.args.get("VolumeBinding", EMPTY).get("bindTimeoutSeconds")
            for resolved_profile in resolved
        ]
        self.bind_timeout_seconds = next(
            (resolved_profile for resolved_profile in timeouts if resolved_profile is not None), 600
        )

    def add_plugin(self, given: type, weight: int = 1) -> type[Plugin]:
        """Append a plugin to every extension point that it implements, in every profile.

        The class does not have to subclass `Plugin`, and its name defaults to the name of the
        class. Raises ValueError if the name is taken, the weight is invalid, or the class
        implements no extension point.
        """
        kind = as_plugin(given)
        if not kind.name or kind.name in REGISTRY:
            raise ValueError(
                f"a plugin needs a name that no built-in plugin uses, got {kind.name!r}"
            )
        if type(weight) is not int or weight < 1:
            raise ValueError(f"weight must be an integer of at least 1, got {weight!r}")
        points = [point for point, method in POINTS.items() if hasattr(kind, method)]
        if not points:
            listed = ", ".join(POINTS.values())
            raise ValueError(
                f"{kind.__name__} implements no extension point; define at least one of {listed}"
            )
        self.registry[kind.name] = kind
        for profile in self.resolved:
            for point in points:
                entries = [
                    resolved_profile
                    for resolved_profile in profile.points[point]
                    if resolved_profile[0] != kind.name
                ]
                profile.points[point] = [*entries, (kind.name, weight)]
        return kind

    def percentage_of_nodes_to_score(self, profile: Profile) -> int:
        """Return a profile's `percentageOfNodesToScore`, which defaults to the global value."""
        return self.percentage if profile.percentage is None else profile.percentage

    def set_weights(self, weights: Mapping[str, int]) -> None:
        """Change the weights of Score plugins in every profile. A weight of 0 disables a plugin."""
        known = {
            name
            for resolved_profile in self.resolved
            for name, _ in resolved_profile.points["score"]
        }
        for name, weight in weights.items():
            _require_known(name, sorted(known), "weights", "score plugin")
            if type(weight) is not int or weight < 0:
                raise ValueError(
                    f"the weight of {name} must be a non-negative integer, got {weight!r}"
                )
        for resolved_profile in self.resolved:
            entries = [
                (name, weights.get(name, old)) for name, old in resolved_profile.points["score"]
            ]
            resolved_profile.points["score"] = [entry for entry in entries if entry[1]]

    def with_scoring(self, strategy: str, weights: Mapping[str, int]) -> SchedulerSettings:
        """Return settings with new plugin weights and, if given, another scoring strategy."""
        if strategy:
            _require_known(strategy, SCORING_STRATEGIES, "", "scoring strategy")
        known = [name for name, kind in self.registry.items() if hasattr(kind, "score")]
        for name in weights:
            _require_known(name, known, "", "score plugin")
        resolved = [
            ProfileSettings(one.name, dict(one.points), one.args, one.percentage)
            for one in self.resolved
        ]
        for profile in resolved:
            entries = {**dict(profile.points["score"]), **weights}
            profile.points["score"] = [entry for entry in entries.items() if entry[1]]
            if strategy:
                scoring = {"type": strategy, "requestedToCapacityRatio": None}
                patch = freeze({"NodeResourcesFit": {"scoringStrategy": scoring}})
                profile.args = merge_patch(profile.args, patch)
        return SchedulerSettings(
            resolved, self.percentage, self.initial_seconds, self.max_seconds, self.registry
        )

    def export_scoring(self, configuration: Obj) -> Obj:
        """Return a configuration with the current arguments and weights of the built-in plugins."""
        profiles = []
        for given, profile in zip(
            configuration.get("profiles") or [EMPTY], self.resolved, strict=False
        ):
            enabled = [
                {"name": n, "weight": w} for n, w in profile.points["score"] if n in REGISTRY
            ]
            patch = {
                "plugins": {"score": {"disabled": [{"name": "*"}], "enabled": enabled}},
                "pluginConfig": [{"name": n, "args": args} for n, args in profile.args.items()],
            }
            profiles.append(merge_patch(given or EMPTY, freeze(patch)))
        return Obj({**configuration, "profiles": freeze(profiles)})

    def build_profiles(self, scheduler: Component | None = None) -> dict[str, Profile]:
        """Build the profiles with new plugin instances. Users' plugins need a scheduler's clock."""
        return {
            resolved_profile.name: Profile(
                resolved_profile.name,
                resolved_profile.points,
                resolved_profile.args,
                resolved_profile.percentage,
                self.registry,
                scheduler,
            )
            for resolved_profile in self.resolved
        }


def as_plugin(given: type) -> type[Plugin]:
    """Wrap a user's class so that it is a named `Plugin` subclass."""
    name = getattr(given, "name", "") or given.__name__
    if issubclass(given, Plugin):
        return given if given.name else type(name, (given,), {"name": name})
    return type(name, (given, Plugin), {"name": name, "__module__": given.__module__})


def read_configuration(configuration: Any) -> Obj | None:
    """Read a configuration from a dict, a YAML string or a path. Raises ValueError if invalid."""
    if not isinstance(configuration, Mapping | None):
        configuration = manifests.load_configuration(manifests.read_text_or_path(configuration))
    return freeze(configuration) if configuration else None


def load_settings(
    configuration: Mapping[str, Any] | None, extra: Mapping[str, type[Plugin]] | None = None
) -> SchedulerSettings:
    """Parse a KubeSchedulerConfiguration, or use the defaults if it is None.

    `extra` contains additional plugins by name.
    """
    registry = {**REGISTRY, **(extra or {})}
    config: Obj = freeze(configuration or {})
    _check_top_level(config)
    initial = _read_integer(config, "podInitialBackoffSeconds", 1, 1)
    longest = _read_integer(config, "podMaxBackoffSeconds", 10, 1)
    if longest < initial:
        raise ValueError(
            f"podMaxBackoffSeconds: Invalid value: {longest}: must be greater than or equal to "
            "PodInitialBackoffSeconds"
        )
    percentage = _read_integer(config, "percentageOfNodesToScore", 0, 0, 100)
    _read_integer(config, "parallelism", 16, 1)
    resolved: list[ProfileSettings] = []
    for index, profile in enumerate(config.get("profiles") or (EMPTY,)):
        where = f"profiles[{index}]"
        resolved_profile = _parse_profile(profile or EMPTY, where, registry)
        if any(resolved_profile.name == other.name for other in resolved):
            raise ValueError(f'{where}.schedulerName: Duplicate value: "{resolved_profile.name}"')
        if resolved and resolved_profile.points["queueSort"] != resolved[0].points["queueSort"]:
            raise ValueError(f"{where}.plugins.queueSort: all profiles must have the same one")
        resolved.append(resolved_profile)
    return SchedulerSettings(resolved, percentage, initial, longest, registry)


def _check_top_level(given: Obj) -> None:
    if given.get("extenders"):
        names = ", ".join(str(item.get("urlPrefix")) for item in given["extenders"])
        raise ValueError(f"extenders: HTTP extenders are not simulated ({names})")
    if not given:
        return
    version, kind = given.get("apiVersion", API_VERSION), given.get("kind")
    if version != API_VERSION:
        raise ValueError(f'apiVersion: Invalid value: "{version}": must be {API_VERSION}')
    if kind not in (None, "KubeSchedulerConfiguration"):
        raise ValueError(f'kind: Invalid value: "{kind}": must be KubeSchedulerConfiguration')
    for field in given:
        _require_known(field, FIELDS, "", "field")


def _require_known(name: str, allowed: Any, where: str, what: str) -> None:
    if name in allowed:
        return
    close_matches = get_close_matches(name, list(allowed), 1)
    hint = f"; did you mean {close_matches[0]}?" if close_matches else ""
    prefix = f"{where}: " if where else ""
    raise ValueError(f"{prefix}there is no {what} {name!r}{hint}")


def _read_integer(obj: Obj, field: str, default: int, low: int, high: int | None = None) -> int:
    value = obj.get(field)
    if value is None:
        return default
    if type(value) is not int or value < low or (high is not None and value > high):
        span = f"at least {low}" if high is None else f"between {low} and {high}"
        raise ValueError(f"{field}: Invalid value: {value!r}: must be an integer that is {span}")
    return value


def _parse_profile(
    profile: Obj, where: str, registry: Mapping[str, type[Plugin]]
) -> ProfileSettings:
    for field in profile:
        known = ("schedulerName", "percentageOfNodesToScore", "plugins", "pluginConfig")
        _require_known(field, known, where, "field")
    plugins = profile.get("plugins") or EMPTY
    for point, sets in plugins.items():
        _require_known(point, ("multiPoint", *POINTS), f"{where}.plugins", "extension point")
        _check_plugin_set(sets or EMPTY, f"{where}.plugins.{point}", registry)
    points = resolve_plugins(plugins, registry)
    if len(points["queueSort"]) != 1:
        raise ValueError(f"{where}.plugins.queueSort: exactly one plugin is needed")
    if not points["bind"]:
        raise ValueError(f"{where}.plugins.bind: at least one bind plugin is needed for a profile")
    args: dict[str, Obj] = {}
    for index, item in enumerate(profile.get("pluginConfig") or ()):
        path = f"{where}.pluginConfig[{index}]"
        name = item.get("name")
        _require_known(str(name), registry, path, "plugin")
        if name in args:
            raise ValueError(f"{path}: repeated config for plugin {name}")
        args[name] = item.get("args") or EMPTY
        plugin_args.validate_plugin_args(name, args[name], f"{path}.args")
    percentage = None
    if profile.get("percentageOfNodesToScore") is not None:
        percentage = _read_integer(profile, "percentageOfNodesToScore", 0, 0, 100)
    return ProfileSettings(
        profile.get("schedulerName") or DEFAULT_NAME, points, Obj(args), percentage
    )


def _check_plugin_set(sets: Obj, where: str, registry: Mapping[str, type[Plugin]]) -> None:
    for field in sets:
        _require_known(field, ("enabled", "disabled"), where, "field")
    for index, item in enumerate(sets.get("enabled") or ()):
        path = f"{where}.enabled[{index}]"
        _require_known(str(item.get("name")), registry, path, "plugin")
        weight = item.get("weight")
        if weight is not None and (type(weight) is not int or weight < 0):
            raise ValueError(
                f"{path}.weight: Invalid value: {weight!r}: must be a non-negative integer"
            )
    for index, item in enumerate(sets.get("disabled") or ()):
        name = str(item.get("name"))
        if name != "*":
            _require_known(name, registry, f"{where}.disabled[{index}]", "plugin")


def resolve_plugins(
    plugins: Obj, registry: Mapping[str, type[Plugin]] = REGISTRY
) -> dict[str, Entries]:
    """Return the plugins at each extension point, merging the defaults with a profile's changes."""
    multi = _merge_multipoint(plugins.get("multiPoint") or EMPTY)
    points: dict[str, Entries] = {}
    for point, method in POINTS.items():
        sets = plugins.get(point) or EMPTY
        enabled = [(item["name"], item.get("weight") or 0) for item in sets.get("enabled") or ()]
        disabled = [item["name"] for item in sets.get("disabled") or ()]
        for name, _ in enabled:
            if not hasattr(registry[name], method):
                raise ValueError(f"plugin {name!r} does not extend {point} plugin")
        inherited = (
            []
            if "*" in disabled
            else [
                entry
                for entry in multi
                if entry[0] not in disabled and hasattr(registry[entry[0]], method)
            ]
        )
        names = [name for name, _ in inherited]
        first = [entry for entry in enabled if entry[0] in names]
        overridden = [name for name, _ in first]
        rest = [entry for entry in inherited if entry[0] not in overridden]
        last = [entry for entry in enabled if entry[0] not in names]
        points[point] = [(name, weight or 1) for name, weight in (*first, *rest, *last)]
    return points


def _merge_multipoint(sets: Obj) -> Entries:
    enabled = {item["name"]: item.get("weight") or 0 for item in sets.get("enabled") or ()}
    disabled = [item["name"] for item in sets.get("disabled") or ()]
    merged: Entries = []
    for kind, weight in DEFAULT_PLUGINS:
        if "*" in disabled or kind.name in disabled:
            continue
        if kind.name in enabled:
            merged.append((kind.name, enabled.pop(kind.name)))
        else:
            merged.append((kind.name, weight))
    return merged + list(enabled.items())
