"""The words around questions, exercises and challenges, which a lesson can translate."""

from __future__ import annotations

import re
from collections.abc import Mapping
from pathlib import Path

from kubelab.learn.packs.loading import lesson_file
from kubelab.learn.packs.loading.source import PackError

PLACEHOLDER = re.compile(r"\{(\w+)\}")
# Lessons refer to these keys and placeholders, so they cannot be renamed.
DEFAULT_LABELS = {
    # Questions.
    "predict": "Predict",
    "confidence": "Confidence",
    "guessing": "guessing",
    "fairly_sure": "fairly sure",
    "certain": "certain",
    "submit": "Submit",
    "change": "Change my answer",
    "compare": "Compare with the trace",
    "choose_first": "Choose one of the options first.",
    "how_to_answer": "Answer with {call} before running the next cell.",
    "submitted": (
        "Your prediction: {option} (confidence {sure} of 3). Run the next cells, then check it."
    ),
    "predict_first": "Make a prediction first.",
    "how_to_predict": (
        "submit an answer to the question, or call {call} with your choice, and then run this "
        "cell again"
    ),
    "not_yet": "This has not happened in your cluster yet.",
    "not_run": "Its experiment has not been run yet.",
    "next": "next",
    "run_experiment": "run the cells below the question first",
    "run_above": "run the cells above this one (Run > Run All Above Selected Cell)",
    "current_cluster": "c and %kubectl now use the cluster “{name}”.",
    "current_copy": "c and %kubectl now use the cluster “{name}”, a fresh copy of “{start}”.",
    "correct": "That is correct.",
    "incorrect": "That is not correct.",
    "predicted": "You predicted: {option} (confidence {sure} of 3).",
    "correct_answer": "Correct answer: {option}.",
    "no_option": "Result: No option fully describes this cluster.",
    "why_not": "Why not {option}: {text}",
    "reason": "Reason: {text}",
    "evidence": "Evidence: {text}",
    "ask_cause": "Which event caused this?",
    # Exercises.
    "not_attempted": "Not attempted yet.",
    "write_answer": "write your answer in the cell, then run it again",
    "looked_at": "looked at",
    "saw": "saw",
    "wanted": "wanted",
    "hint": "hint",
    "ask_for_hint": "run {call} for help",
    "numbered_hint": "Hint {number} of {count} for {id}: {text}",
    "no_more_hints": "{id} has no more hints. Next: expand the solution below the exercise.",
    "solved": "Solved.",
    # Challenges.
    "challenge": "Challenge: {title}",
    "check": "Check",
    "again": "Start over",
    "test": "Test on a fork",
    "testing": "This is a fork, where you may break anything. Only changes to your files are kept.",
    "not_true": "Not true yet: {condition}.",
    "check_saw": "The check saw {saw}.",
    "check_saw_after": "After {commands} on a copy of your cluster, the check saw {saw}.",
    "check_saw_on_fork": "On a copy of your cluster, the check saw {saw}.",
    "check_saw_later": "Looking ahead, the check saw {saw}.",
    "checked_on_fork": "The checks ran on a later copy of your cluster.",
    "open_fork": "Open that copy",
    "to_look": "To look, type {command}.",
    "looked_with": "It looked with {command}.",
    "your_answer": "your answer",
    "restored": "Your work from last time was restored.",
    "earlier_pass": (
        "This folder has an earlier pass of this task, which still counts if it is yours."
    ),
    "earlier_release": (
        "This task passed with an earlier release of kubelab. If that work no longer passes, your "
        "teacher will review it, unless you pass Check again."
    ),
    "restored_partly": "Your commands from last time were restored, but no changes from Python.",
    "in_fork": "You are looking at a preview or a fork, which is not checked. Apply or leave it.",
    "rewound": "The cluster was rewound to a moment before the challenge. Press Start over.",
    "bring": "Bring my files from “{title}”",
    "bring_first": "This part continues “{title}”, so bring your files first.",
    "nothing_to_bring": "You have no files from “{title}” yet. Do that part first.",
    "brought_unsolved": "These files have not passed the checks of “{title}” yet.",
    "working_copy": "Use a working copy…",
    "copy_costs": (
        "The working copy contains the solutions of the earlier parts. If you take it, those that "
        "you have not solved earn no points: {titles}."
    ),
    "take_copy": "Take the working copy",
    "solution_shown": "You have seen the solution of this task, so it earns no points.",
    "solution_of_other": "If someone else opened it, tell your teacher.",
    "solution_costs": (
        "If you see the solution before Check has passed, this task earns no points. "
        "To see it anyway, ask for it again."
    ),
    "download": "Download my files",
    "too_long": "There are too many actions to save. Press Start over, which keeps your files.",
    "would_replace": "You have a different {names} here. A replaced file is kept under My files.",
    "replace_files": "Replace mine",
    "keep_files": "Keep mine, and bring the rest",
    "files": "My files",
    "files_kept": "The cluster was reset, and your files were kept.",
    "files_location": "Your files are in {folder}, where JupyterLab can edit them too.",
    "no_versions": "There are no earlier versions.",
    "versions": "Earlier versions",
    "starting_file": "{name}, the starting file",
    "version_with": "{name}, with “{line}”",
    "version_without": "{name}, without “{line}”",
    "attempt": "The cluster of another attempt (commands: {count})",
    "side": "Other work, with its files and its cluster (changes: {count})",
    "notebook_side": "This notebook's files and cluster (changes: {count})",
    "named_side": "The files and cluster in {name} (changes: {count})",
    "solved_so_far": "You have solved {solved} of {total} tasks. Type `score` for details.",
    "side_opened": "That work is open. Any work that it replaced is kept under My files.",
    "from_notebook": "This work was saved in this notebook. Your first change makes it your own.",
    "notebook_differs": (
        "This is the folder's work. The notebook holds other work, which you can open in My files."
    ),
    "other_notebooks": "This task has saved work in {names}. If it is yours, open it in My files.",
    "notebook_unread": (
        "Did this cell show saved work? kubelab cannot read this notebook here, so do not save it "
        "yet. Download its last saved version, and choose that in Restore my work, in a report() "
        "cell. Otherwise, go ahead and start."
    ),
    "notebook_unchanged": "It saves only that work until you make a change or pass Check.",
    "notebook_seed": (
        "This notebook holds work with seed {other}, but your seed is {seed}. "
        "If that work is yours, choose this notebook in Restore my work."
    ),
    "seed_restored": "Your seed is now {seed}, as in this notebook.",
    "solution_doubted": (
        "The solution was shown in a notebook or in other work that you restored, "
        "so your teacher will review this task."
    ),
    "restore_version": "Bring it back",
    "version_restored": "{name} is back. Any text that it replaced is kept under My files.",
    "version_gone": "That version is no longer available.",
    "other_attempt": "You also have another attempt at this task, under My files.",
    "newer_work": "This task has other work from a second tab or Restore. Run the cell to open it.",
    "restored_beginning": "Only your first {count} actions were saved. Your files are complete.",
    "other_seed": "Your earlier work on this task has seed {other}, but your seed is now {seed}.",
    "other_seed_files": "Its files are in {folder}.",
    "more": "More",
    "check_again": "Check again",
    "check_outdated": "These results are from before your last change.",
    "edit_files": "Edit files",
    "back_to_task": "Back to the task",
    "leave_fork": "Leave the fork",
    "still_changing": "Still changing…",
    "continue_running": "Continue",
    "wait_for_timer": "Wait {time}",
    "step_through": "Step through it",
    "whole_workbench": "Open the workbench",
    "open_tab": "Open the {tab} tab",
    "no_story": "This task has no story. Look with kubectl, or type `hint`.",
    "new_file": "New file",
    "file_name": "File name",
    "create_file": "Create",
    "no_files": "Press + to begin a file.",
    "file_saved": "Saved in {folder}",
    "file_unsaved": "Not saved yet",
    "file_unapplied": "Saved, but not applied yet",
    "typing_in_fork": "These commands run on a fork, a copy of your cluster that is not checked.",
    "apply": "Apply",
    "changed_elsewhere": "{name} was also changed elsewhere. That text is in More › My files.",
}
SLIDE_LABELS = {
    "predict": "Predict",
    "answer": "Answer",
    "keys": "Arrow keys: step · Shift: whole slides · N: notes · F: full screen",
    "in_notebook": "In the notebook:",
    "workbench": "Open the workbench",
    "drill": "Open the drill",
    "workbench_in_jupyter": "Start JupyterLab first (`kubelab lab`), and run all cells there.",
}
# Lessons that were written for earlier releases still list these, but nothing shows them.
RETIRED_LABELS = ("run_cell", "ran_ahead")


class Labels(dict[str, str]):
    """The text of each label."""

    def fill(self, key: str, **values: object) -> str:
        """Return a label with values for its placeholders. Any other braces stay as they are."""
        return PLACEHOLDER.sub(lambda match: str(values.get(match[1], match[0])), self[key])

    def capitalize(self, key: str) -> str:
        """Return a label for a button, or for the start of a sentence."""
        return self[key][:1].upper() + self[key][1:]


def get_labels(id: str) -> Labels:
    """Return the labels for a question or an exercise that has been looked up."""
    lesson = lesson_file.OPENED.get(id.rpartition("/")[0])
    return _add_defaults(lesson.labels if lesson else {})


def load_labels(folder: Path) -> Labels:
    """Return the labels of the lesson in a folder, or the defaults if it has no valid one."""
    try:
        lesson = lesson_file.read_lesson_file(folder)
    except PackError:
        lesson = None
    return _add_defaults(lesson.labels if lesson else {})


def _add_defaults(given: Mapping[str, str]) -> Labels:
    labels = Labels(DEFAULT_LABELS)
    if given.get("saw", labels["saw"]) != labels["saw"]:
        # A lesson that translates only this word keeps its language in the results of Check.
        keys = ("check_saw", "check_saw_after", "check_saw_on_fork", "check_saw_later")
        labels.update(dict.fromkeys(keys, f"· {given['saw']}: {{saw}}"))
        labels.update(not_true="{condition}", to_look="· {command}", looked_with="· {command}")
    if given.get("check_saw", DEFAULT_LABELS["check_saw"]) != DEFAULT_LABELS["check_saw"]:
        labels["check_saw_later"] = given["check_saw"]
    if given.get("check", labels["check"]) != labels["check"]:
        # A lesson that was translated before this note existed keeps its language.
        labels["checked_on_fork"] = ""
    if given.get("whole_workbench", labels["whole_workbench"]) != labels["whole_workbench"]:
        # This was the label of the same link before it named a tab.
        labels["open_tab"] = given["whole_workbench"]
    labels.update(given)
    return labels
