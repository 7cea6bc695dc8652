"""The definition of a lab."""

from __future__ import annotations

from dataclasses import dataclass
from importlib import import_module, resources

from kubelab.learn.diy.hosting import Installer
from kubelab.learn.diy.search import Stage


@dataclass(frozen=True, repr=False)
class Lab:
    """A component that you can write yourself.

    Attributes:
        name: The name that `c.replace` accepts, such as `scheduler`.
        title: The name of the component in a sentence, such as `ReplicaSet controller`.
        base: The class to extend.
        methods: The methods that a solution must define.
        installer: Puts a solution into a cluster.
        stages: The stages of `diy.test`, in order.
    """

    name: str
    title: str
    base: type
    methods: tuple[str, ...]
    installer: Installer
    stages: tuple[Stage, ...]

    @property
    def starter(self) -> type:
        """The class to start from. It runs, but does not pass the tests."""
        return self._load_class("starters")

    @property
    def solution(self) -> type:
        """The reference solution."""
        return self._load_class("solutions")

    @property
    def starter_source(self) -> str:
        """The source code of the starter."""
        return self._read_source("starters")

    @property
    def solution_source(self) -> str:
        """The source code of the reference solution."""
        return self._read_source("solutions")

    def _load_class(self, folder: str) -> type:
        module = import_module(f"kubelab.learn.diy.{folder}.{self.name}")
        return next(
            value
            for value in vars(module).values()
            if isinstance(value, type)
            and issubclass(value, self.base)
            and value.__module__ == module.__name__
        )

    def _read_source(self, folder: str) -> str:
        file = resources.files(f"kubelab.learn.diy.{folder}") / f"{self.name}.py"
        return file.read_text(encoding="utf-8")

    def __repr__(self) -> str:
        return f"<lab {self.name}: extend diy.{self.base.__name__}, {len(self.stages)} stages>"
