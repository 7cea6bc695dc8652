"""A user's operator, scheduler plugin or image class, as its component sees it.

The component holds an `Extension` in the place of the instance. Attributes read as usual, but every
method runs under the guard, so that no call site can forget it.
"""

from __future__ import annotations

from functools import partial
from typing import Any

from kubelab.sim.kernel import SECOND, Component
from kubelab.sim.user_code.guard import Guard


def is_built_in(program: type) -> bool:
    """Check whether a class and all of its bases are part of kubelab."""
    return all(base.__module__.startswith("kubelab.") for base in program.__mro__[:-1])


class Extension:
    """A guarded instance of `program`, which the first call creates. Methods raise Mistake.

    Args:
        component: The component that stores this object, and supplies the time and the seed.
        program: The user's class.
        *args: The arguments for its constructor.
    """

    def __init__(self, component: Component, program: type, *args: object) -> None:
        self.component = component
        self.guard = Guard(program, *args, isolates=False)

    def __getattr__(self, name: str) -> Any:
        if name == "guard" or name.startswith("__"):
            raise AttributeError(name)
        owner = self.guard.program if self.guard.instance is None else self.guard.instance
        if isinstance(getattr(self.guard.program, name, None), property):
            return self.call("__getattribute__", name)
        value = getattr(owner, name)
        return partial(self.call, name) if callable(value) else value

    def call(self, method: str, *args: object) -> Any:
        """Call a method of the instance. An empty name only creates the instance."""
        world, guard = self.component.world, self.guard
        # Each event has its own seed, so a call between events cannot change later random numbers.
        seed = f"{world.rng_seed}/{guard.program.__name__}/{world.handled}"
        if seed != guard.seed:
            guard.seed, guard.calls = seed, 0
        return guard.call(None, method, *args, now=world.now / SECOND)
