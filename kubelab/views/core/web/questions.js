// What if…: the start screen, the list of all questions, and a question's options and verdict.

import { button, make, put } from "./dom.js";

const START_GROUPS = 6,
  START_QUESTIONS = 3;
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
      button(
        text.replace(/^What if /, ""),
        () => send({ command: "select", kind: "question", name }),
        {
          "data-question": name,
          "aria-label": text,
        },
      );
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
  function onCommand({ command, kind, name }) {
    if (["fit", "whole", "here", "complete", "tick"].includes(command)) return;
    isListOpen = false;
    const opensMap = kind === "tab" && name === "map" && drawn;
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

// Text between backticks is a command.
const withCode = (text) =>
  text.split("`").map((part, at) => (at % 2 ? make("code", { text: part }) : part));

// The options, and later the verdict, take the place of the track.
export function createExperiment(send) {
  const box = make("div", { class: "kl-experiment", role: "group", hidden: "" });
  let drawn = "";
  const guess = (value) => () => send({ command: "guess", value });
  const buildOptions = ({ options }) => [
    ...Object.entries(options).map(([letter, text]) =>
      button(text, guess(letter), { class: "kl-option" }),
    ),
    link("Skip", guess("")),
  ];
  function buildVerdict({ answer, choice, because, suggestion }) {
    const lead = choice === answer ? "✓ You were right: " : "The answer: ";
    const title = make("b", { text: lead + answer, "data-right": String(choice === answer) });
    const reason = choice && choice !== answer ? [`You chose “${choice}” `] : [];
    const next = suggestion
      ? [make("p", {}, make("b", { text: "Now try: " }), ...withCode(suggestion))]
      : [];
    return buildCard(make("p", {}, title, " ", ...reason, ...withCode(because)), ...next);
  }
  function buildCard(...paragraphs) {
    const hide = () => {
      put(box);
      box.hidden = true;
    };
    return [
      make("div", { role: "status" }, ...paragraphs),
      button("×", hide, { "aria-label": "Hide the verdict", title: "Show the track" }),
    ];
  }
  function show(head) {
    const { experiment = {} } = head;
    box.toggleAttribute("data-asked", Boolean(head.experiment));
    const key = JSON.stringify(experiment);
    if (key === drawn) return;
    drawn = key;
    const { options, answer, no_verdict: reason } = experiment;
    box.ariaLabel = options ? "Your prediction" : "Verdict";
    box.dataset.shows = options ? "options" : "verdict";
    put(box, ...(options ? buildOptions(experiment) : answer ? buildVerdict(experiment) : []));
    if (reason) put(box, ...buildCard(make("p", { text: reason })));
    box.hidden = !options && !answer && !reason;
  }
  return { box, show };
}
