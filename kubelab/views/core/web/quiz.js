// Ask the learner to predict the next step.

import { button, entered, make } from "./dom.js";

// Radio buttons get two rows of about this many characters. More options go into a list,
// except on a projector, where the class must be able to read them.
const OPTIONS_ROW = 44,
  RADIO_WIDTH = 5;

// The question that the learner answers before the next step, and the result. The question takes
// the place of the sentence, and `note` goes into the toolbar, so that the view keeps its height.
// After a step, the result and the sentence stay until the learner asks for the next question.
export function quiz(send, redraw) {
  const box = make("div", {
    class: "kl-quiz",
    role: "group",
    "aria-label": "Your guess",
    hidden: "",
  });
  const note = make("div", { class: "kl-quiz-note", hidden: "" });
  let asked = "",
    noted = "",
    result = "",
    dismissed = "";
  function choices(options, projector) {
    const length = options.reduce((sum, text) => sum + text.length + RADIO_WIDTH, 0);
    const isLong = length > 1.7 * OPTIONS_ROW;
    if (isLong && !projector)
      return make(
        "select",
        { "aria-label": "Your answer" },
        make("option", { value: "", text: "Choose an answer" }),
        ...options.map((text) => make("option", { value: text, text })),
      );
    const name = `kl-${Math.round(performance.now() * 1000)}`;
    return make(
      "span",
      { class: "kl-options", "data-many": isLong },
      ...options.map((text) =>
        make("label", {}, make("input", { type: "radio", name, value: text }), ` ${text}`),
      ),
    );
  }
  function form(question, projector) {
    const sure = make(
      "select",
      { "aria-label": "How sure are you?" },
      ...["1", "2", "3"].map((text) =>
        make("option", { value: text, text: `confidence ${text} of 3` }),
      ),
    );
    const field = question.free
      ? make("input", { type: "text", "aria-label": "Your answer", list: "" })
      : choices(question.options, projector);
    const submit = () => {
      const value = (field.querySelector("input:checked") ?? field).value?.trim();
      if (value) send({ command: "guess", value, sure: Number(sure.value) });
    };
    if (question.free) entered(field, submit);
    return [
      make("b", { text: `✎ ${question.text} ` }),
      field,
      make("span", { class: "kl-submit" }, sure, button("Submit", submit)),
    ];
  }
  function verdictOf(head, revealed) {
    const { right, guess, outcome } = head.verdict;
    const hidden = head.projector && !revealed;
    return make(
      "div",
      {
        class: "kl-quiz-verdict",
        "data-right": String(right),
        title: hidden ? null : `Result: ${outcome}`,
      },
      make("b", { text: hidden ? "" : right ? "✓ Correct " : "✕ Incorrect " }),
      make("span", { text: `Your prediction: ${guess}. ` }),
      make("span", { text: hidden ? "Press R to reveal the result." : `Result: ${outcome}. ` }),
      make("span", { class: "kl-muted", text: hidden ? "" : head.score }),
    );
  }
  // Move on from a result to the question that waits behind it. Returns false if there is none.
  function advance() {
    if (!result) return false;
    dismissed = result;
    redraw();
    box.querySelector("input, select")?.focus({ preventScroll: true });
    return true;
  }
  function show(head, revealed) {
    const { question, verdict } = head;
    const isOpen = Boolean(question) && !question.guess;
    const key = JSON.stringify([verdict, head.focus, head.part]);
    result = verdict && isOpen && key !== dismissed ? key : "";
    box.hidden = !isOpen || Boolean(result);
    const asking = JSON.stringify([question, head.projector]);
    if (asking !== asked) box.replaceChildren(...(isOpen ? form(question, head.projector) : []));
    asked = asking;

    let parts = [];
    const line = (text) => [make("div", { text, title: text })];
    if (!box.hidden) parts = line(head.alert || head.sentence.what);
    else if (question?.guess)
      parts = line(`✎ Your prediction: ${question.guess}. Press Step to see the result.`);
    else if (verdict) parts = [verdictOf(head, revealed)];
    else if (head.hint) parts = line(`✎ ${head.hint}`);
    if (result) parts.push(button("Next question", advance));
    note.hidden = !parts.length;
    const markup = parts.map((part) => part.outerHTML).join("");
    if (markup !== noted) note.replaceChildren(...parts);
    noted = markup;
  }
  return { box, note, show, advance };
}
