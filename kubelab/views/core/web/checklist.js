// A task's goals, as challenges, practice and the playground show them (see packs/playing/feedback.py).

import { button, keepNamesWhole, make } from "./dom.js";
import { renderInlineCode } from "./markup.js";

const GOAL_MARKS = { met: ["✓", "Met"], failed: ["✕", "Not met"], open: ["○", "Open"] };

// `onCommand` puts a command at the prompt. `onFork` opens the fork on which the check has failed.
function renderNextStep({ command = "", fork = "" }, { onCommand, onFork }) {
  function follow() {
    if (fork) onFork();
    if (command) onCommand(command);
  }
  return [fork && button(fork, follow), command && button(command, follow, { "data-command": "" })];
}

export function renderChecklist(goals, actions) {
  const rows = goals.map((goal) => {
    const [mark, name] = GOAL_MARKS[goal.state];
    const row = make(
      "li",
      { "data-state": goal.state, dir: "auto" },
      make("i", { role: "img", "aria-label": name, text: mark }),
      make("span", {}, ...renderInlineCode(goal.text)),
    );
    if (goal.state === "failed")
      row.append(
        make("div", {}, ...renderInlineCode(goal.reason).flatMap(keepNamesWhole)),
        ...renderNextStep(goal, actions),
      );
    return row;
  });
  const note = goals[0]?.note || false;
  return make("ul", { class: "kl-goals", "aria-label": "Goals", "data-note": note }, ...rows);
}
