// Renders a practice task in a notebook: its text, a terminal and the buttons.
// The full state arrives in the trait `whole`, and every action sends {do, id, …}.

import { renderChecklist } from "../../views/core/web/checklist.js";
import { watchKernel } from "../../views/core/web/kernel.js";
import { renderInlineCode } from "../../views/core/web/markup.js";
import { keepKeys } from "../../views/core/web/notebook_keys.js";
import { createVersionsPanel } from "../../views/core/web/versions.js";
import { Terminal } from "../../views/terminal_view/terminal.js";
import { element } from "../predictions/element.js";

function renderText(item, say) {
  const options = item.options.map(([letter, text]) => {
    const onclick = () => say({ do: "answer", word: letter });
    const attributes = { class: "klq-event", disabled: item.answered !== "", onclick };
    return element("button", attributes, `${letter}) ${text}`);
  });
  const text = element("p", { class: "klq-text" }, ...renderInlineCode(item.text));
  return [element("b", {}, item.head), text, ...options];
}

function renderButtons(item, say) {
  const buttons = [
    ["check", "Check"],
    ["hint", "Hint"],
    ["next", item.last ? "Finish" : "Next"],
    ["again", "Start over"],
    ["solution", item.has_warned ? "Show the solution anyway" : "Solution"],
    ["story", "What you did"],
    ...(item.has_files ? [["files", "My files"]] : []),
  ];
  return buttons
    .filter(([what]) => !item.options.length || !["check", "hint", "solution"].includes(what))
    .map(([what, text]) => {
      // A double click must not answer the warning that its first click has caused.
      const onclick = (event) => (what === "solution" && event.detail > 1) || say({ do: what });
      return element("button", { class: what === "check" ? "klq-main" : "", onclick }, text);
    });
}

function render({ model, el, signal }) {
  const getItem = () => model.get("whole").questions[0];
  // The editor checks its text by itself, which needs no notice.
  const say = (fields) =>
    (fields.type === "check" ? kernel.post : kernel.send)({ id: getItem().id, ...fields });
  const [text, screen] = [element("div"), element("div")];
  const buttons = element("div", { class: "klq-sure" });
  const said = element("p", { class: "klq-text klq-said" });
  const alert = element("p", { class: "klq-alert", role: "status" });
  const goals = element("div");
  let drawnGoals = "";
  const messages = element("div", { "aria-live": "polite" }, said, alert, goals);
  const root = element("div", { class: "klq", tabindex: "-1", "data-task": getItem().id });
  const kernel = watchKernel(model, { root, signal });
  const versions = createVersionsPanel(say);
  root.append(text, screen, buttons, versions.box, messages);
  keepKeys(root);
  el.append(root);
  const terminal = new Terminal(screen, (message) => say({ do: "terminal", ...message }), {
    hasClock: false,
    launch: model.get("launch"),
  });
  const draw = (overrides) => {
    const item = getItem();
    text.replaceChildren(...renderText(item, say));
    buttons.replaceChildren(...renderButtons(item, say));
    [said.textContent, alert.textContent] = [item.remark, item.alert];
    const onCommand = (command) => terminal.lineEditor.propose(command);
    const key = JSON.stringify(item.goals);
    if (key !== drawnGoals) goals.replaceChildren(renderChecklist(item.goals, { onCommand }));
    drawnGoals = key;
    versions.draw(item.files);
    terminal.receive({ ...item.terminal, ...overrides });
  };
  const redraw = () => draw({});
  model.on("change:whole", redraw);
  signal?.addEventListener("abort", () => {
    model.off("change:whole", redraw);
    terminal.close();
  });
  draw({ to: "open", rows: 14 });
  // A resumed task starts with a full screen, which has no height until it is on the page.
  new ResizeObserver(() => terminal.lineEditor.scrollToEnd()).observe(screen);
}

export default { render };
