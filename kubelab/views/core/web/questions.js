// What if…: the start screen, the list of all questions, and a question's options and verdict.

import { button, make, put } from "./dom.js";
import { isTableRow, renderInlineCode } from "./markup.js";

const START_GROUPS = 6,
  START_QUESTIONS = 3;
// The kernel leaves this many spaces between the columns of wide evidence.
const TABLE_GAP = 2;
const HEADLINES = {
  start: ["What would you like to find out?", "Pick a question, or add an app of your own."],
  all: ["What if…", "Each question runs on a cluster of its own, so yours does not change."],
};
const link = (text, act) => button(text, act, { class: "kl-text-link" });

// The start screen and the list take the place of the picture and the track.
export function createQuestionMenu(root, send, redraw) {
  const box = make("div", { class: "kl-questions", role: "group", "aria-label": "Questions" });
  let isListOpen = false,
    isDismissed = false,
    drawn = "";
  const opener = link("What if…", () => setListOpen(!isListOpen));
  opener.classList.add("kl-what-if");
  function setListOpen(isOpen) {
    isListOpen = isOpen;
    redraw();
    (isOpen ? box.querySelector("button") : opener).focus({ preventScroll: true });
  }
  function dismiss() {
    isDismissed = true;
    isListOpen = false;
    redraw();
  }
  function buildGroup([title, color, questions], count) {
    const ask = ([name, text]) =>
      button(text.replace(/^What if /, ""), () => send({ command: "question", name }), {
        "data-question": name,
        "aria-label": text,
      });
    return make(
      "section",
      {
        "aria-label": title,
        style: `--tint: var(--kl-tint-${color}); --deep: var(--kl-deep-${color})`,
      },
      make("header", {}, make("b", { text: title }), make("span", { text: "What if…" })),
      ...Object.entries(questions).slice(0, count).map(ask),
    );
  }
  function buildStart(groups) {
    const count = groups.flatMap((group) => Object.keys(group[2])).length;
    const use = (name, phase) => () => send({ command: "control", name, phase });
    return [
      ...groups.slice(0, START_GROUPS).map((group) => buildGroup(group, START_QUESTIONS)),
      make(
        "footer",
        {},
        button("Deploy a web app", use("deploy-web"), { class: "kl-deploy" }),
        button("Paste a manifest", use("add-manifest", "open"), { class: "kl-paste" }),
        link("Show the empty cluster", dismiss),
        link(`All ${count} questions`, () => setListOpen(true)),
      ),
    ];
  }
  const buildList = (groups) => [
    ...groups.map((group) => buildGroup(group)),
    button("Close", () => setListOpen(false), { class: "kl-close-list" }),
  ];
  // Return the header to show, whose headline introduces the questions while they are displayed.
  function show(head) {
    const isStart = head.starts && !isDismissed;
    const mode = isListOpen ? "all" : isStart ? "start" : "";
    Object.assign(opener, { hidden: !head.questions, ariaExpanded: String(isListOpen) });
    root.dataset.questions = mode;
    const key = mode && JSON.stringify([mode, head.questions]);
    if (key !== drawn)
      put(box, ...(mode ? (isListOpen ? buildList : buildStart)(head.questions) : []));
    drawn = key;
    return mode ? { ...head, headline: HEADLINES[mode].map((text) => [[text, ""]]) } : head;
  }
  // Whatever the user does next is about the picture, so the list makes way for it.
  function onCommand({ command, name }) {
    if (["fit", "whole", "here", "complete", "check", "tick"].includes(command)) return;
    isListOpen = false;
    const opensMap = command === "tab" && name === "map" && drawn;
    if (opensMap || ["step", "back", "finish"].includes(command)) isDismissed ||= Boolean(drawn);
  }
  // Returns false if the list is not open.
  function closeList() {
    const wasOpen = isListOpen;
    if (wasOpen) setListOpen(false);
    return wasOpen;
  }
  return { box, opener, show, onCommand, closeList };
}

// The last sentence of a question's text asks it, and the others describe the situation.
function splitQuestion(text) {
  const sentences = text.trim().split(/(?<=[.!])\s+/);
  return [sentences.slice(0, -1).join(" "), sentences.at(-1)].map((part) => [[part, ""]]);
}

// A line that ended after the dashes of a flag would suggest that a space follows them.
function keepFlagsWhole(code) {
  const pieces = code.textContent.split(/(?<= )(--?\w+)/);
  put(code, ...pieces.map((text, at) => make("span", { class: at % 2 ? "kl-name" : "", text })));
}

// The options follow the question, above the picture. The verdict and its evidence are in the dock.
export function createExperiment(root, send) {
  const group = (name, label, shows) =>
    make("div", {
      class: name,
      role: "group",
      "aria-label": label,
      "data-shows": shows,
      hidden: "",
    });
  const box = group("kl-experiment", "Your prediction", "options");
  const evidence = group("kl-evidence", "Evidence");
  const verdict = group("kl-verdict", "Verdict", "verdict");
  const result = make("div", { class: "kl-result", role: "status" }, verdict, evidence);
  evidence.tabIndex = 0;
  let drawn = "";
  const guess = (value) => () => send({ command: "guess", value });
  const buildOptions = (options) => [
    ...Object.entries(options).map(([letter, text]) =>
      button(text, guess(letter), { class: "kl-option" }),
    ),
    link("Skip", guess("")),
  ];
  function buildEvidence({ command, output }) {
    const lines = (output.trimEnd() || "(no output)").split("\n");
    const rows = lines.map((line) =>
      make("span", { class: isTableRow(line, TABLE_GAP) && "kl-table-row", text: `${line}\n` }),
    );
    return make("pre", {}, make("b", { text: `$ ${command}\n` }), ...rows);
  }
  function buildVerdict({ answer, choice, because, suggestion, follow_up, no_verdict: reason }) {
    const paragraph = (name, text, ...first) =>
      make("p", { class: name }, ...first, ...renderInlineCode(text));
    // Once the steps are done, only the question about their result is left.
    const next = suggestion
      ? paragraph("kl-suggestion", suggestion, make("b", { text: "Now try: " }))
      : follow_up && paragraph("kl-suggestion", follow_up);
    if (!answer) return [reason && make("p", { text: reason }), next].filter(Boolean);
    const lead = choice === answer ? "✓ You were right: " : "The answer: ";
    const title = make("b", { text: lead + answer, "data-right": String(choice === answer) });
    const mistake = choice && choice !== answer ? `You chose “${choice}” ` : "";
    return [paragraph("kl-answer", `${because} `, title, " ", mistake), next].filter(Boolean);
  }
  function fill(part, children) {
    put(part, ...children);
    part.hidden = !children.length;
  }
  // Return the header to show, whose headline stresses the question while it is open.
  function show(head) {
    const { experiment = {} } = head;
    const isAsking = Boolean(experiment.options) && !head.preview;
    box.toggleAttribute("data-asked", Boolean(head.experiment));
    root.toggleAttribute("data-asking", isAsking);
    // Tab leads straight to the options, so a screen reader needs the question there.
    box.ariaLabel = isAsking ? `Your prediction: ${head.sentence.text}` : "Your prediction";
    const key = JSON.stringify(experiment);
    if (key !== drawn) {
      fill(box, experiment.options ? buildOptions(experiment.options) : []);
      fill(evidence, (experiment.evidence ?? []).map(buildEvidence));
      fill(verdict, buildVerdict(experiment));
      for (const code of verdict.querySelectorAll("code")) keepFlagsWhole(code);
    }
    drawn = key;
    return isAsking ? { ...head, headline: splitQuestion(head.sentence.text) } : head;
  }
  const hasAnswer = () => Boolean(verdict.querySelector(".kl-answer"));
  return { box, result, evidence, hasAnswer, show };
}
