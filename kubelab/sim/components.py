"""Copy-on-access storage for the components of a world and its forks.

Forking copies no components. Instead, both worlds refer to each component through a
`SharedComponent`, which is resolved the first time a world accesses it. The original world keeps
the component itself and
leaves a copy for the others, whereas a fork takes a copy. A fork therefore costs one reference per
component, and a component that neither world accesses is never copied.

Invariants:
  - Components never share mutable state, because each one is copied separately.
  - A reference that is kept while the simulation advances must be treated as read-only. Look the
    component up again before you modify it.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

from kubelab.sim import fork

if TYPE_CHECKING:
    from kubelab.sim.kernel import Component, World


class _PlaceholderWorld:
    """A placeholder for the world of a shared component, which belongs to no world."""

    def __reduce__(self) -> str:
        return "NOWHERE"


NOWHERE: Any = _PlaceholderWorld()


class SharedComponent:
    """A component as it was at the time of a fork. It is read-only while it is shared."""

    __slots__ = ("holders", "home", "part")

    def __init__(self, part: Component, home: object) -> None:
        self.part = part
        # The tokens of the original world and of all worlds that may still need the component.
        self.home: object = home
        self.holders = {home: None}

    def claim(self, parts: ComponentMap) -> tuple[Component, int]:
        """Return a private instance for one holder, and the number of containers that were
        copied.
        """
        size = 0
        if len(self.holders) == 1:
            part = self.part
        elif self.home is parts.token:
            part = self.part
            self.part, size = _copy_component(part, NOWHERE, {fork.OWN: None})
            self.home = None
        else:
            while True:
                source = self.part
                try:
                    part, size = _copy_component(source, parts.world)
                except Exception:
                    if self.part is source:
                        raise
                # Retry if the original world claimed the component in another thread and left a
                # copy.
                if self.part is source:
                    break
        part.world = parts.world
        return part, size


def _copy_component(
    part: Component, world: World, known: dict[int, Any] | None = None
) -> tuple[Component, int]:
    """Copy a component into a world. Also return the number of containers that were copied."""
    memo = fork.make_memo((NOWHERE, world)) | (known or {})
    return fork.copy(part, memo), len(memo)


class ComponentMap(dict[str, "Component"]):
    """Components by name. A lookup returns a private instance; use `peek_items` for read-only
    access.
    """

    __slots__ = ("copied", "token", "world")

    def __init__(self, world: World) -> None:
        super().__init__()
        self.world = world
        # Identifies this world in a `SharedComponent`, which may outlive the world.
        self.token = object()
        # The number of containers that lookups have copied so far.
        self.copied = 0

    def fork(self, world: World) -> ComponentMap:
        """Share these components with a fork of the world."""
        twin = ComponentMap(world)
        part: Any
        for name, part in super().items():
            if type(part) is not SharedComponent:
                part.world = NOWHERE
                part = SharedComponent(part, self.token)
                super().__setitem__(name, part)
            part.holders[twin.token] = None
            dict.__setitem__(twin, name, part)
        return twin

    def _unshare(self, name: str, share: SharedComponent) -> Component:
        """Replace a shared component with a private, mutable instance."""
        part, size = share.claim(self)
        self.copied += size
        self[name] = part
        share.holders.pop(self.token, None)
        return part

    def peek(self, name: str) -> Component | None:
        """Return a component without copying it. Do not modify or keep it."""
        part: Component | SharedComponent | None = dict.get(self, name)
        return part.part if isinstance(part, SharedComponent) else part

    def peek_items(self) -> Iterator[tuple[str, Component]]:
        """Yield each name and component without copying. Do not modify or keep the components."""
        part: Any
        for name, part in super().items():
            yield name, part.part if type(part) is SharedComponent else part

    def __reduce__(self) -> Any:
        """Support pickling without unsharing any components."""
        slots = {name: getattr(self, name) for name in self.__slots__}
        return _new_empty_map, (), (None, slots), None, iter(super().items())

    # Every dict method that returns a component must unshare it first.

    def __getitem__(self, name: str) -> Any:
        part: Any = dict.__getitem__(self, name)
        return self._unshare(name, part) if type(part) is SharedComponent else part

    def get(self, name: str, default: Any = None) -> Any:
        part: Any = dict.get(self, name, default)
        return self._unshare(name, part) if type(part) is SharedComponent else part

    def pop(self, name: str, *default: Any) -> Any:
        part = self.get(name)
        dict.pop(self, name, *default)
        return part or default[0]

    def values(self) -> Any:
        self._unshare_all()
        return super().values()

    def items(self) -> Any:
        self._unshare_all()
        return super().items()

    def _unshare_all(self) -> None:
        for name in self:
            self.get(name)


def _new_empty_map() -> ComponentMap:
    """Create an uninitialized instance for pickle to fill in."""
    return ComponentMap.__new__(ComponentMap)
