"""Quiz the learner: how many nodes does a filter reject, and which node is picked?"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.views.core.quiz import Question, Quiz

if TYPE_CHECKING:
    from kubelab.views.core.view import View

NONE = "none"
MAX_OPTIONS = 12


def _build_question(view: View) -> Question | None:
    data = view.frame
    if view.by != "message":
        key = f"cycle/{view.cursor.event}"
        options = (*data["names"][:MAX_OPTIONS], NONE)
        return Question(key, "Which node does the scheduler choose for the next pod?", options)
    step, plugin = data.get("next") or ("", "")
    pod = data["pod"].rpartition("/")[2]
    key = f"{step}/{plugin}/{view.cursor.event}"
    if step == "filter":
        gate = next(gate for gate in data["gates"] if gate["plugin"] == plugin)
        count = data["remaining"]
        text = f"How many of the {count} nodes does {plugin} reject for {pod}? {gate['ask']}"
        if count < MAX_OPTIONS:
            return Question(key, text, tuple(str(number) for number in range(count + 1)))
        return Question(key, text, (), free=True)
    if step == "end":
        return Question(key, f"Which node gets {pod}?", (*data["kept"][:MAX_OPTIONS], NONE))
    return None


def _get_answer(view: View, question: Question) -> str | None:
    data = view.frame
    step, plugin = data["step"]
    if question.key.startswith(("cycle", "end")):
        is_answered = step in ("end", "preempt") or data.get("is_attempt")
        return (data["winner"] or NONE) if is_answered else None
    if not question.key.startswith(f"{step}/{plugin}/"):
        return None
    return str(next(gate["lost"] for gate in data["gates"] if gate["plugin"] == plugin))


SCHEDULER = Quiz(_build_question, _get_answer)
