"""The implementation of `Cluster.replace`, and the logs of the classes that it installs."""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.learn.diy.catalog import check_program, find_lab, get_lab
from kubelab.learn.diy.hosting import install_program
from kubelab.sim.user_code.mistakes import Mistake

if TYPE_CHECKING:
    from kubelab.cluster import Cluster


def replace_component(cluster: Cluster, name: str, program: type | None) -> None:
    """Validate a student's class and install it. See `Cluster.replace`."""
    lab = get_lab(name)
    cluster.refuse_watched()
    if program is not None:
        if find_lab(program) is not lab:
            raise TypeError(
                f"to replace the {lab.title}, {program.__name__} must extend "
                f"diy.{lab.base.__name__}"
            )
        try:
            check_program(lab, program)
        except Mistake as mistake:
            raise TypeError(str(mistake)) from None
    # An installer can refuse a cluster, or prepare it, before anything is recorded.
    if prepare := getattr(lab.installer, "prepare", None):
        prepare(cluster, program)
    cluster.act("you", "replace", install_program, lab.name, lab.title, lab.installer, program)
