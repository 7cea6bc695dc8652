// Renders prediction questions (options, confidence and candidate causes) in a notebook.
// The full state arrives in the trait `whole`, and buttons send {do, id, …}. All logic is in Python.

import { watchKernel } from "../../views/core/web/kernel.js";
import { keepKeys } from "../../views/core/web/notebook_keys.js";
import { element } from "./element.js";

// Build the message that submits the option and the confidence selected in the form.
export function commit(id, form) {
  const chosen = form.querySelector(`input[name="${CSS.escape(form.dataset.key)}"]:checked`);
  const sure = form.querySelector(`input[name="${CSS.escape(form.dataset.sure)}"]:checked`);
  return { do: "commit", id, key: chosen ? chosen.value : "", sure: sure ? Number(sure.value) : 2 };
}

function renderQuestion(item, send, serial) {
  const key = `klq-${serial}-${item.id}`,
    sure = `${key}-sure`;
  const { labels } = item;
  const form = element("fieldset", { dir: "auto", "data-key": key, "data-sure": sure });
  form.append(element("legend", {}, element("b", {}, `${labels.predict} ${item.id}. `), item.asks));
  for (const [value, text] of item.options) {
    form.append(
      element(
        "label",
        {},
        element("input", {
          type: "radio",
          name: key,
          value,
          checked: item.key === value,
        }),
        text,
      ),
    );
  }
  const row = element(
    "div",
    { class: "klq-sure", role: "radiogroup", "aria-label": labels.confidence },
    element("span", {}, `${labels.confidence}:`),
  );
  for (const level of [1, 2, 3]) {
    const label = `${level} ${[labels.guessing, labels.fairly_sure, labels.certain][level - 1]}`;
    row.append(
      element(
        "label",
        {},
        element("input", {
          type: "radio",
          name: sure,
          value: level,
          checked: (item.sure || 2) === level,
        }),
        label,
      ),
    );
  }
  const done = item.verdict !== "" && item.next === "";
  row.append(
    element(
      "button",
      { class: item.key ? "" : "klq-main", onclick: () => send(commit(item.id, form)) },
      item.key ? labels.change : labels.submit,
    ),
    element(
      "button",
      {
        class: item.key && !done ? "klq-main" : "",
        disabled: !item.key,
        onclick: () => send({ do: "compare", id: item.id }),
      },
      labels.compare,
    ),
  );
  form.append(row);
  const feedback = element("div", { "aria-live": "polite", dir: "auto" });
  if (item.verdict) {
    const [first, ...rest] = item.verdict.split("\n");
    const next = labels.next[0].toUpperCase() + labels.next.slice(1);
    feedback.append(element("p", {}, first, item.next ? ` ${next}: ${item.next}.` : ""));
    for (const line of rest) {
      const end = line.indexOf(": ") + 1;
      feedback.append(element("p", {}, element("b", {}, line.slice(0, end)), line.slice(end)));
    }
  }
  if (item.events.length) {
    feedback.append(element("p", {}, element("b", {}, item.why)));
    for (const [event, text] of item.events) {
      feedback.append(
        element(
          "button",
          { class: "klq-event", onclick: () => send({ do: "click", id: item.id, event }) },
          `${event}  ${text}`,
        ),
      );
    }
  }
  feedback.append(element("p", { class: "klq-alert", role: "status" }, item.alert));
  // `check` shows only the verdict, because the question is in an earlier cell.
  if (!item.options.length) return element("div", { "data-verdict": item.id }, feedback);
  return element(
    "div",
    { "data-question": item.id, "data-committed": item.key !== "" },
    form,
    feedback,
  );
}

function render({ model, el, signal }) {
  const root = element("div", { class: "klq", tabindex: "-1" });
  keepKeys(root);
  el.append(root);
  const serial = String(model.model_id || "0").slice(0, 8);
  const { send } = watchKernel(model, { root, signal });
  let open = false;
  const draw = () => {
    const whole = model.get("whole");
    const parts = (whole.questions || []).map((item) => renderQuestion(item, send, serial));
    if (whole.folded) {
      const fold = element(
        "details",
        { open },
        element("summary", {}, "Two review questions (1 minute)"),
        ...parts,
      );
      fold.addEventListener("toggle", () => {
        open = fold.open;
      });
      root.replaceChildren(fold);
    } else {
      root.replaceChildren(...parts);
    }
  };
  model.on("change:whole", draw);
  if (signal) signal.addEventListener("abort", () => model.off("change:whole", draw));
  draw();
}

export default { render };
