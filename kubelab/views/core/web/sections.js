// Lay out everything around the picture, and fill it in from the header of an update.

import { chain, effects, passed, reasons } from "./causes.js";
import { attention, orders, tabs } from "./dashboard.js";
import { facts, placePanel, revealPanel } from "./details.js";
import { button, make, put, table } from "./dom.js";
import { help, legend } from "./help.js";
import { showSentence } from "./sentence.js";

export function buildSections({ root, parts, send }) {
  parts.holder = make("div", { class: "kl-drawing", tabindex: "-1" }, parts.stage.svg);
  parts.tabs = make("div", { class: "kl-tabs", role: "group", "aria-label": "Parts of this view" });
  parts.attention = make("div", {
    class: "kl-attention",
    role: "group",
    "aria-label": "What needs attention",
    hidden: "",
  });
  parts.above = make("div", { class: "kl-above", hidden: "" }, parts.tabs, parts.attention);
  parts.since = make("div", { class: "kl-since", role: "status", hidden: "" });
  parts.playback.speed.after(parts.quiz.note, parts.since);
  parts.sentence = make("div", { class: "kl-sentence", "aria-live": "polite", role: "status" });
  parts.alert = make("div", { class: "kl-alert", role: "alert" });
  for (const name of ["help", "facts", "why", "passed"])
    parts[name] = make("div", { class: `kl-${name}-box` });
  parts.orders = orders(send);
  parts.story = make("pre", { class: "kl-story", tabindex: "0", hidden: "" });
  parts.tables = make("div", { class: "kl-tables" });
  root.append(
    parts.tools.bar,
    parts.orders.box,
    parts.quiz.box,
    parts.sentence,
    parts.alert,
    parts.above,
    parts.holder,
    parts.help,
    parts.inputs.row,
    parts.facts,
    parts.why,
    parts.passed,
    parts.story,
    parts.tables,
  );
}

// `asked` is true if the user has just clicked an item in this view.
export function showSections({ root, parts, open, send, toggle, sizing }, head, asked) {
  const { large, room, scale } = sizing;
  // Keep the focus on the button that expands or collapses the list of problems.
  const all = () => {
    toggle("attention");
    parts.attention.lastElementChild.focus();
  };
  scale();
  parts.inputs.show(head.inputs);
  parts.quiz.show({ ...head, projector: large() }, open.revealed);
  parts.attention.hidden = !head.attention;
  parts.attention.dataset.many = String(head.attention?.length > 2);
  put(parts.tabs, ...tabs(send, head.tabs));
  put(parts.attention, ...attention(send, head.attention, room(), all, open.attention));
  parts.above.hidden = !head.attention && !head.tabs;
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
  showSentence(parts.sentence, head);
  if (parts.alert.textContent !== head.alert) parts.alert.textContent = head.alert;
  put(parts.help, ...(open.help ? [...legend(head), ...help()] : []));
  put(
    parts.why,
    ...(open.why
      ? [chain(send, head.crumbs), reasons(send, head.chain), ...effects(send, head.followed)]
      : []),
  );
  put(parts.passed, ...(open.why ? passed(send, head, () => toggle("passed"), open.passed) : []));
  // If a click has opened the tab that explains the item, the details would cover it.
  if (asked) open.details = !head.tabs?.some(([name, , isOpen]) => name === "why" && isOpen);
  open.details &&= Boolean(head.selected);
  parts.orders.show(head.faults ?? [], open);
  put(
    parts.tables,
    ...(open.table
      ? head.tables.flatMap((t) => [make("h4", { text: t.caption }), table(t.columns, t.rows)])
      : []),
  );
  for (const [name, tool] of [
    ...parts.tools.acts,
    ["why", parts.tools.why],
    ["table", parts.tools.words],
    ["help", parts.tools.help],
    ["details", parts.tools.details],
  ]) {
    tool.setAttribute("aria-expanded", String(open[name]));
  }
  parts.tools.projector.setAttribute("aria-pressed", String(large()));
  put(parts.facts, ...(head.selected ? [facts(send, head.selected)] : []));
  parts.facts.hidden = !open.details;
  placePanel(root, parts);
  if (asked && head.selected) revealPanel(parts.facts, parts.holder);
  Object.assign(root.dataset, {
    view: head.kind,
    event: head.event,
    focus: head.focus,
    time: head.clock,
    revision: head.revision ?? "",
    mode: head.mode,
    stops: head.stops,
    part: head.part,
  });
  root.setAttribute("aria-label", `View ${head.title}`);
}
