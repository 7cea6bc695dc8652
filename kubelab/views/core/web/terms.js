// Explain the glossary's terms wherever a view shows them: on hover, and in the help.

import { listen, make } from "./dom.js";
import { GLOSSARY } from "./glossary.js";

// Underlining the first terms, such as "pod", would underline most of every sentence.
const FIRST_TERMS = [
  "API server",
  "cluster",
  "ClusterIP",
  "container",
  "control plane",
  "controller",
  "controller manager",
  "current state",
  "Deployment",
  "desired state",
  "etcd",
  "image",
  "kube-proxy",
  "kubectl",
  "kubelet",
  "label",
  "manifest",
  "node",
  "object",
  "Pending",
  "pod",
  "Ready",
  "replica",
  "runtime",
  "scheduler",
  "Service",
  "spec",
  "template",
  "workload",
];
const MAX_TIP_TERMS = 3;
const TIP_DELAY_MS = 400;

const SPELLINGS = new Map(
  GLOSSARY.flatMap(([names, text, lesson]) =>
    names.map((name) => [name.toLowerCase(), { name, title: names.join(", "), text, lesson }]),
  ),
);
// The longest spelling wins. A part of a name such as `node-1` is no term, but a chain's hash may follow.
const TERM_PATTERN = new RegExp(
  `(^|[^\\w-])(${[...SPELLINGS.keys()]
    .sort((a, b) => b.length - a.length)
    .map((name) => name.replace(/[.*+?^${}()|[\]\\]/g, "\\$&"))
    .map((name) => (/^kube-(sep|svc|ext)$/.test(name) ? name : `${name}(?!s?-|\\.local)`))
    .join("|")})(?:e?s|ed)?(?!\\w)`,
  "gi",
);

export function findTerms(text) {
  return [...text.matchAll(TERM_PATTERN)].flatMap((match) => {
    const [whole, before, word] = match;
    const term = SPELLINGS.get(word.toLowerCase());
    // "An event" is not an Event, but a resource's name in a key or a heading is that resource.
    const isOrdinary = /^([A-Z][a-z]+|[A-Z]+|A record)$/.test(term.name) && /^[a-z]/.test(word);
    if (isOrdinary && text[match.index + whole.length] !== "/") return [];
    // Nor is a part of a built-in name, such as the group `system:masters`.
    if (text.endsWith("system:", match.index + before.length)) return [];
    return [{ ...term, start: match.index + before.length, end: match.index + whole.length }];
  });
}

// Split a text into strings and underlined terms.
export function markTerms(text = "") {
  const parts = [];
  let at = 0;
  for (const { start, end, title } of findTerms(text)) {
    if (FIRST_TERMS.includes(title.split(", ")[0])) continue;
    parts.push(text.slice(at, start), make("dfn", { text: text.slice(start, end) }));
    at = end;
  }
  return [...parts, text.slice(at)];
}

function defineTerms(terms) {
  return [...new Map(terms.map((term) => [term.text, term])).values()].map((term) => {
    const source = make("span", { class: "kl-muted", text: `(${term.lesson})` });
    return make("div", {}, make("b", { text: term.title }), `: ${term.text} `, source);
  });
}

// The part of the help that defines every term in the sentence and the picture.
export function listTerms(root) {
  const shown = root.querySelectorAll(".kl-sentence p, .kl-drawing text");
  const terms = [...shown].flatMap((node) => findTerms(node.textContent));
  if (!terms.length) return [];
  terms.sort((a, b) => a.title.localeCompare(b.title, "en"));
  return [make("h4", { text: "Terms" }), make("div", { class: "kl-terms" }, ...defineTerms(terms))];
}

// The picture's labels ignore the pointer, so they are found by their position.
function findLabel({ target, clientX: x, clientY: y }) {
  if (target.matches("dfn")) return target;
  return [...(target.closest("svg")?.querySelectorAll("text") ?? [])].findLast((label) => {
    const box = label.getBoundingClientRect();
    return x >= box.left && x <= box.right && y >= box.top && y <= box.bottom;
  });
}

// Create the tooltip that appears when the pointer rests on a term in one of `areas`.
export function createTermTip(root, areas) {
  const tip = make("div", { class: "kl-term-tip", role: "tooltip", hidden: "" });
  let timer;
  const hide = () => {
    clearTimeout(timer);
    tip.hidden = true;
    tip.replaceChildren();
  };
  const show = (event) => {
    const label = findLabel(event);
    const terms = findTerms(label?.textContent ?? "");
    if (!terms.length) return;
    const advanced = terms.filter((term) => !FIRST_TERMS.includes(term.title.split(", ")[0]));
    tip.replaceChildren(...defineTerms(advanced.length ? advanced : terms).slice(0, MAX_TIP_TERMS));
    tip.hidden = false;
    const box = label.getBoundingClientRect();
    const frame = root.getBoundingClientRect();
    const left = Math.min(box.left - frame.left, frame.width - tip.offsetWidth - 8);
    const above = box.top - frame.top - tip.offsetHeight - 6;
    tip.style.left = `${Math.max(left, 0)}px`;
    tip.style.top = `${above < 0 ? box.bottom - frame.top + 6 : above}px`;
  };
  for (const area of areas) {
    listen(area, "pointermove", (event) => {
      hide();
      if (!event.buttons) timer = setTimeout(show, TIP_DELAY_MS, event);
    });
    listen(area, "pointerleave", hide);
    listen(area, "click", (event) => (event.target.matches("dfn") ? show(event) : hide()));
  }
  return { tip, hide };
}
