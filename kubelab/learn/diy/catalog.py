"""The list of labs, and the validation of a student's class against its lab."""

from __future__ import annotations

from kubelab.learn.diy.lab import Lab
from kubelab.learn.diy.labs.apiserver import stages as apiserver
from kubelab.learn.diy.labs.dns import stages as dns
from kubelab.learn.diy.labs.endpoints import stages as endpoints
from kubelab.learn.diy.labs.kubelet import stages as kubelet
from kubelab.learn.diy.labs.node import stages as node
from kubelab.learn.diy.labs.proxy import stages as proxy
from kubelab.learn.diy.labs.raft import stages as raft
from kubelab.learn.diy.labs.replicaset import stages as replicaset
from kubelab.learn.diy.labs.scheduler import stages as scheduler
from kubelab.learn.diy.labs.store import stages as store
from kubelab.sim.user_code.mistakes import Mistake, check_no_real_clock

# The labs in the order of the course.
LABS: tuple[Lab, ...] = (
    replicaset.LAB,
    scheduler.LAB,
    kubelet.LAB,
    endpoints.LAB,
    proxy.LAB,
    dns.LAB,
    node.LAB,
    store.LAB,
    apiserver.LAB,
    raft.LAB,
)


def get_lab(name: str) -> Lab:
    """Look up a lab by its name.

    Args:
        name: A name such as `scheduler`.

    Returns:
        The lab.

    Raises:
        ValueError: There is no such lab.

    Example:
        >>> from kubelab import diy
        >>> diy.get_lab("scheduler").base is diy.Scheduler
        True
    """
    for lab in LABS:
        if lab.name == name:
            return lab
    raise ValueError(f"name must be one of {', '.join(lab.name for lab in LABS)}, got {name!r}")


def find_lab(program: object) -> Lab:
    """Return the lab whose base class `program` extends, or raise TypeError."""
    for lab in LABS:
        if isinstance(program, lab.base):
            raise TypeError(f"pass the class {type(program).__name__} itself, without parentheses")
        if isinstance(program, type) and issubclass(program, lab.base):
            return lab
    bases = ", ".join(f"diy.{lab.base.__name__}" for lab in LABS)
    raise TypeError(f"expected a class that extends one of {bases}, got {program!r}")


def check_program(lab: Lab, program: type) -> None:
    """Raise Mistake if a class lacks a required method or uses the real clock."""
    for name in lab.methods:
        method = getattr(program, name, None)
        if not callable(method) or method is getattr(lab.base, name, None):
            raise Mistake(
                program, f"the method {name} is missing; see help(diy.{lab.base.__name__})"
            )
    check_no_real_clock(program)
