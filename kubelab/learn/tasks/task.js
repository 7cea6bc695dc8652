// Renders a practice task in a notebook: its text, a terminal and the buttons.
// The full state arrives in the trait `whole`, and every action sends {do, id, …}.

import { renderChecklist } from "../../views/core/web/checklist.js";
import { watchKernel } from "../../views/core/web/kernel.js";
import { renderInlineCode } from "../../views/core/web/markup.js";
import { keepKeys } from "../../views/core/web/notebook_keys.js";
import { createVersionsPanel } from "../../views/core/web/versions.js";
import { Terminal } from "../../views/terminal_view/terminal.js";
import { element } from "../predictions/element.js";

const isDiagnosis = (item) => item.has_only_terminal && item.options.length > 0;

// JupyterLab opens a relative link only if its own handlers have seen it.
function renderLessonLink({ name, path }, model) {
  if (!path) return name;
  const link = element("a", { href: path, target: "_blank" }, name);
  const { resolver, linkHandler } = model.widget_manager?.rendermime ?? {};
  resolver?.resolveUrl(path).then((url) => linkHandler?.handleLink(link, decodeURIComponent(url)));
  return link;
}

// The verdict takes the place of the question, where the learner has just clicked.
function renderVerdict(item, model) {
  const [result, ...reasons] = item.verdict;
  const links = item.lessons.flatMap((one) => [", ", renderLessonLink(one, model)]).slice(1);
  const verdict = element(
    "div",
    { class: "klq-verdict" },
    element("b", {}, ...renderInlineCode(result)),
    ...reasons.map((line) => element("div", {}, ...renderInlineCode(line))),
    links.length ? element("div", {}, "Lesson: ", ...links) : null,
  );
  return [element("b", {}, item.head), verdict];
}

// The score names the lessons to review, which become links.
function renderRemark({ remark, review = [] }, model) {
  const parts = review.length ? remark.split(/(\S+\.ipynb)/) : [remark ?? ""];
  return parts.filter(Boolean).map((part) => {
    const lesson = review.find((one) => one.name === part);
    return lesson ? renderLessonLink(lesson, model) : part;
  });
}

function renderMap({ svg, alt }) {
  const src = `data:image/svg+xml,${encodeURIComponent(svg)}`;
  return element("img", { class: "klq-map", src, alt });
}

function renderText(item, say) {
  const options = item.options.map(([letter, text]) => {
    const onclick = () => say({ do: "answer", word: letter });
    const attributes = { class: "klq-event", disabled: item.answered !== "", onclick };
    return element("button", attributes, `${letter}) ${text}`);
  });
  const text = element("p", { class: "klq-text" }, ...renderInlineCode(item.text));
  return [element("b", {}, item.head), text, element("div", { class: "klq-options" }, ...options)];
}

function renderButtons(item, say) {
  const buttons = [
    ["check", "Check"],
    ["hint", "Hint"],
    ["next", item.last ? "Finish" : "Next"],
    ...(item.verdict?.length ? [["map", item.map ? "Show the terminal" : "Show the map"]] : []),
    ["again", "Start over"],
    ["solution", item.has_warned ? "Show the solution anyway" : "Solution"],
    ...(item.has_only_terminal ? [] : [["story", "What you did"]]),
    ...(item.has_files ? [["files", "My files"]] : []),
  ];
  const main = item.verdict?.length ? "next" : "check";
  return buttons
    .filter(([what]) => !item.options.length || !["check", "hint", "solution"].includes(what))
    .map(([what, text]) => {
      // A double click must not answer the warning that its first click has caused.
      const onclick = (event) => (what === "solution" && event.detail > 1) || say({ do: what });
      return element("button", { class: what === main ? "klq-main" : "", onclick }, text);
    });
}

function render({ model, el, signal }) {
  const getItem = () => model.get("whole").questions[0];
  // The editor checks its text by itself, which needs no notice.
  const say = (fields) => {
    asked = fields.do;
    return (fields.type === "check" ? kernel.post : kernel.send)({ id: getItem().id, ...fields });
  };
  let asked = "";
  const [screen, map] = [element("div"), element("div")];
  const text = element("div", { "aria-live": "polite" });
  let drawnText = "";
  let drawnCount = getItem().count;
  const buttons = element("div", { class: "klq-sure" });
  const said = element("p", { class: "klq-text klq-said" });
  const alert = element("p", { class: "klq-alert", role: "status" });
  const goals = element("div");
  let drawnGoals = "";
  const messages = element("div", { "aria-live": "polite" }, said, alert, goals);
  const root = element("div", { class: "klq", tabindex: "-1", "data-task": getItem().id });
  const kernel = watchKernel(model, { root, signal, onReconnect: () => terminal.forgetRequests() });
  const versions = createVersionsPanel(say);
  root.append(text, screen, map, buttons, versions.box, messages);
  keepKeys(root);
  el.append(root);
  const terminal = new Terminal(screen, (message) => say({ do: "terminal", ...message }), {
    hasClock: false,
    launch: model.get("launch"),
  });
  const draw = (overrides) => {
    const item = getItem();
    root.toggleAttribute("data-diagnosis", Boolean(isDiagnosis(item)));
    const parts = item.verdict?.length ? renderVerdict(item, model) : renderText(item, say);
    const html = parts.map((part) => part.outerHTML).join("");
    if (html !== drawnText) text.replaceChildren(...parts);
    drawnText = html;
    screen.hidden = Boolean(item.map);
    map.replaceChildren(item.map ? renderMap(item.map) : "");
    buttons.replaceChildren(...renderButtons(item, say));
    said.replaceChildren(...renderRemark(item, model));
    alert.textContent = item.alert;
    const onCommand = (command) => terminal.lineEditor.propose(command);
    const key = JSON.stringify(item.goals);
    if (key !== drawnGoals) goals.replaceChildren(renderChecklist(item.goals, { onCommand }));
    drawnGoals = key;
    versions.draw(item.files);
    terminal.receive({ ...item.terminal, ...overrides });
    // A diagnosis fits the window, so its verdict and its prompt can always be in sight.
    const isReply = item.count !== drawnCount && !item.terminal.editor;
    if (isDiagnosis(item) && isReply) root.scrollIntoView({ block: "nearest" });
    else if (isReply && asked !== "terminal") {
      // A button's answer appears below the buttons, which may be at the edge of the window.
      const failure = asked === "check" && goals.querySelector("[data-state=failed]");
      const message = [said, alert].find((one) => one.textContent);
      const answer = failure || (asked === "next" && !said.textContent ? text : message);
      answer?.scrollIntoView({ block: "nearest" });
    }
    drawnCount = item.count;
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
