"""The course: questions, exercises and incidents, all checked against the running cluster.

    from kubelab.learn import predict, check, hint, recall, card, incident, practice, report

    show_manifest("web.yaml")   show a manifest before you apply it
    predict("01.a")             show a question and record your prediction
    experiment("01.a", "web")   start from a fresh copy of an earlier experiment's cluster
    check("01.a", c)            compare your prediction with what happened
    check("01.1", c)            check your solution to an exercise
    challenge("cka/node-port")  solve a task in the workbench
    what_if("etcd/race")        predict what happens, and step through it
    incident(1)                 get a broken cluster to repair
    practice("cka/refused")     start a task from a practice pack
    report()                    show your progress and the topics to review
    save_work()                 put all of your work into one file, for restore_work()

Nothing in this package is part of a cluster. Correct answers are not stored. Each question has a
function that derives the answer from the trace, so the answer stays correct whatever the learner
has changed.

This package may import anything but `cli`.

See also: `docs/architecture.md`.
"""

from typing import TYPE_CHECKING

from kubelab.sim.host.lazy import export_lazily

if TYPE_CHECKING:
    from kubelab.learn.exercises.concepts import inventory
    from kubelab.learn.exercises.lab import incident
    from kubelab.learn.exercises.manifest_display import show_manifest
    from kubelab.learn.exercises.progress import report
    from kubelab.learn.exercises.session import check, hint, predict, recall
    from kubelab.learn.exercises.statements import card
    from kubelab.learn.predictions.experiments import experiment
    from kubelab.learn.saved_work.erasing import erase_attempts
    from kubelab.learn.saved_work.work import restore_work, save_work
    from kubelab.learn.tasks.challenge_widget import challenge
    from kubelab.learn.tasks.practice_widget import practice
    from kubelab.learn.whatif.menu import add_questions, what_if
    from kubelab.learn.workspace.course_copy import copy_course
    from kubelab.learn.workspace.student import set_seed

__all__ = [
    "add_questions",
    "card",
    "challenge",
    "check",
    "copy_course",
    "erase_attempts",
    "experiment",
    "hint",
    "incident",
    "inventory",
    "practice",
    "predict",
    "recall",
    "report",
    "restore_work",
    "save_work",
    "set_seed",
    "show_manifest",
    "what_if",
]

export_lazily(
    __name__,
    {
        "add_questions": "whatif.menu",
        "card": "exercises.statements",
        "challenge": "tasks.challenge_widget",
        "check": "exercises.session",
        "copy_course": "workspace.course_copy",
        "erase_attempts": "saved_work.erasing",
        "experiment": "predictions.experiments",
        "hint": "exercises.session",
        "incident": "exercises.lab",
        "inventory": "exercises.concepts",
        "practice": "tasks.practice_widget",
        "predict": "exercises.session",
        "recall": "exercises.session",
        "report": "exercises.progress",
        "restore_work": "saved_work.work",
        "save_work": "saved_work.work",
        "set_seed": "workspace.student",
        "show_manifest": "exercises.manifest_display",
        "what_if": "whatif.menu",
    },
)


def __dir__() -> list[str]:
    """Offer only the public functions for tab completion."""
    return __all__
