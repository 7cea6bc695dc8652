// Lay out everything around the picture, and fill it in from the header of an update.

import { chain, effects, passed, reasons } from "./causes.js";
import { createDetails } from "./details.js";
import { button, listen, make, put, table } from "./dom.js";
import { help } from "./help.js";
import { createExperiment, createQuestionMenu } from "./questions.js";
import { fitHeadline, showSentence } from "./sentence.js";
import { createTabs } from "./tabs.js";
import { createTermTip, listTerms } from "./terms.js";

export function buildSections({ root, parts, open, send, toggle, redraw }) {
  parts.questions = createQuestionMenu(root, send, redraw);
  parts.experiment = createExperiment(root, send);
  parts.holder = make("div", { class: "kl-drawing", tabindex: "-1" }, parts.stage.svg);
  parts.tabs = createTabs(send);
  const { shared, more, commandLine, editor } = parts.controls;
  parts.header = make("div", { class: "kl-header", hidden: "" });
  parts.header.append(parts.tabs.box, parts.questions.opener, shared);
  parts.since = make("div", { class: "kl-since", role: "status", hidden: "" });
  parts.tools.bar.append(parts.quiz.note);
  listen(parts.tools.output, "click", () => parts.controls.output.expand());
  parts.tools.own.append(more);
  parts.tools.status.prepend(parts.controls.status);
  parts.sentence = make("div", { class: "kl-sentence", "aria-live": "polite", role: "status" });
  parts.alert = make("div", { class: "kl-alert", role: "alert" });
  for (const name of ["help", "why", "passed"])
    parts[name] = make("div", { class: `kl-${name}-box` });
  parts.details = createDetails(send, parts);
  parts.story = make("pre", { class: "kl-story", tabindex: "0", hidden: "" });
  parts.tables = make("div", { class: "kl-tables" });
  parts.terms = createTermTip(root, [parts.sentence, parts.holder]);
  parts.headline = make(
    "div",
    { class: "kl-headline" },
    parts.quiz.box,
    parts.sentence,
    parts.alert,
    parts.since,
  );
  parts.closer = button("Close", () => {
    parts.story.hidden = parts.closer.hidden = true;
    for (const name of ["why", "table"]) if (open[name]) toggle(name);
    root.focus({ preventScroll: true });
  });
  parts.closer.className = "kl-closer";
  parts.experiment.evidence.before(parts.dock.toggle);
  parts.dock.sheet.append(parts.tools.bar, parts.experiment.result, commandLine);
  for (const part of [parts.tabs.box, parts.holder, parts.questions.box]) parts.dock.uncover(part);
  parts.frame = make(
    "div",
    { class: "kl-frame" },
    parts.headline,
    parts.experiment.box,
    parts.holder,
    parts.questions.box,
    parts.dock.box,
  );
  root.append(
    parts.header,
    parts.tools.more,
    parts.frame,
    parts.help,
    parts.details.box,
    editor,
    parts.closer,
    parts.why,
    parts.passed,
    parts.story,
    parts.tables,
    parts.terms.tip,
  );
}

// A running cluster is redrawn every second, which must not disturb a section that is being read.
function refill(box, data, build) {
  const key = JSON.stringify(data);
  if (key === box.filledWith) return;
  box.filledWith = key;
  put(box, ...(data ? build() : []));
}

// `asked` is true if the user has just clicked an item in this view.
export function showSections({ root, parts, open, send, toggle, sizing }, head, asked) {
  const { large, scale } = sizing;
  parts.controls.show(head);
  if (parts.alert.textContent !== head.alert) parts.alert.textContent = head.alert;
  // The header of a task that has only a terminal has nothing else.
  if (root.hasAttribute("data-only-terminal")) return;
  parts.quiz.show({ ...head, projector: large() }, open.revealed);
  parts.tabs.show(head);
  const asking = parts.experiment.show(head);
  parts.header.hidden = !head.tabs;
  sizing.noteQuestion(head);
  scale();
  parts.since.hidden = !head.since;
  put(
    parts.since,
    ...(head.since
      ? [
          make("div", { text: head.since, title: head.since }),
          button("Stop comparing", () => send({ command: "compare", on: false })),
        ]
      : []),
  );
  parts.tools.show({ ...head, projector: large() });
  // A screen reader should not announce every tick of a countdown.
  parts.sentence.ariaBusy = head.between_steps ? "true" : null;
  showSentence(parts.sentence, parts.questions.show(asking));
  fitHeadline(parts.headline);
  parts.closer.hidden = !open.why && !open.table && parts.story.hidden;
  if (root.dataset.focus !== String(head.focus)) parts.terms.hide();
  put(parts.help, ...(open.help ? [...help(), ...listTerms(root)] : []));
  refill(parts.why, open.why && [head.crumbs, head.chain, head.followed], () => [
    chain(send, head.crumbs),
    reasons(send, head.chain),
    ...effects(send, head.followed),
  ]);
  put(parts.passed, ...(open.why ? passed(send, head, () => toggle("passed"), open.passed) : []));
  // Where a click brings up controls, the details wait until the user asks for them.
  const hasBar = Boolean(head.controls?.selection);
  if (asked) open.details = !hasBar;
  open.details &&= Boolean(head.selected);
  const tables = open.table && (head.tables.length ? head.tables : head.alt);
  refill(parts.tables, tables, () =>
    head.tables.length
      ? head.tables.flatMap((t) => [make("h4", { text: t.caption }), table(t.columns, t.rows)])
      : [make("p", { text: head.alt })],
  );
  for (const [name, tool] of [
    ["why", parts.tools.why],
    ["table", parts.tools.words],
    ["help", parts.tools.help],
    ["details", parts.tools.details],
  ]) {
    tool.setAttribute("aria-expanded", String(open[name]));
  }
  parts.tools.projector.setAttribute("aria-pressed", String(large()));
  const close = () => (hasBar ? toggle("details") : send({ command: "select", kind: "" }));
  parts.details.show(head, open.details, close);
  sizing.fitPicture();
  parts.dock.show();
  root.style.setProperty("--picture-top", `${parts.holder.offsetTop}px`);
  parts.details.reveal(asked);
  Object.assign(root.dataset, {
    view: head.kind,
    event: head.event,
    focus: head.focus,
    time: head.clock,
    revision: head.revision ?? "",
    mode: head.mode,
    copy: head.copy ?? "",
    keptForks: head.forks?.length ?? 0,
    preview: Boolean(head.preview),
    over: Boolean((head.is_over || head.is_last) && !head.experiment?.options),
    recording: Boolean(head.is_recording),
    stops: head.stops,
    part: head.part,
  });
  root.setAttribute("aria-label", `View ${head.title}`);
}
