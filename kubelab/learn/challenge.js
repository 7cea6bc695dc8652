// Renders the task and the buttons of a challenge. Its workbench is the next output of the cell.

import { isNotebookKey, keepKeys } from "../views/core/web/notebook_keys.js";
import { element, renderInlineCode } from "./element.js";

function renderParagraph(text) {
  return element("p", { class: "klq-text", dir: "auto" }, ...renderInlineCode(text));
}

function render({ model, el, signal }) {
  const { id, title, text, labels, answer } = model.get("whole");
  const field = element("input", { type: "text", size: 12 });
  const send = (what) => model.send({ do: what, answer: field.value });
  field.addEventListener("keydown", (event) => {
    if (event.key === "Enter" && !isNotebookKey(event)) send("check");
  });
  const [check, hint, again] = ["check", "hint", "again"].map((what) =>
    element("button", { "data-do": what, onclick: () => send(what) }, labels[what]),
  );
  check.className = "klq-main";
  const messages = element("div", { "aria-live": "polite" });
  const root = element(
    "div",
    { class: "klq", tabindex: "-1", "data-challenge": id },
    element(
      "div",
      { class: "klq-sure", style: "margin: 0; gap: 0 4px" },
      element("b", { style: "flex: 1 1 200px", dir: "auto" }, title),
      answer === null ? null : element("label", {}, labels.your_answer, field),
      check,
      hint,
      again,
    ),
    // As in Markdown, a single line break continues the paragraph unless a list item follows.
    renderParagraph(text.replace(/(\S)\n(?![\s*-]|\d+\. )/g, "$1 ")),
    messages,
  );
  keepKeys(root);
  el.append(root);
  // On a laptop, the task pushes the controls of a selected object below the window's edge.
  const revealControls = (event) => {
    const bench = event.target.closest?.(".kl-drawing")?.closest(".kl");
    if (bench && root.closest(".jp-OutputArea")?.contains(bench))
      setTimeout(() => bench.querySelector(".kl-console")?.scrollIntoView({ block: "nearest" }));
  };
  document.addEventListener("pointerup", revealControls, { capture: true, signal });
  let submitted = null;
  const draw = () => {
    const state = model.get("whole");
    if (state.answer !== submitted) field.value = submitted = state.answer;
    hint.disabled = !state.has_more_hints;
    const parts = [state.hints.join("\n"), state.results.join("\n"), state.alert];
    messages.replaceChildren(...parts.filter(Boolean).map(renderParagraph));
  };
  model.on("change:whole", draw);
  signal?.addEventListener("abort", () => model.off("change:whole", draw));
  draw();
}

export default { render };
