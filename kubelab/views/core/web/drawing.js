// Render pictures as keyed SVG pieces, which updates redraw, move or remove.

import { SVG } from "./dom.js";
import { LABELS, createMotion } from "./motion.js";
import { isNotebookKey } from "./notebook_keys.js";
import { applyScrolling, watchScrolling } from "./scrolling.js";
import { strokes } from "./strokes.js";
import { difference } from "./updates.js";

const GROUND = 0,
  LINES = 1,
  THINGS = 2;

// A user who controls the page by voice says what is written on a piece, so its name includes that.
function nameButton(group, { label, kind, name, state }) {
  const description = label || [kind, name, state].filter(Boolean).join(" ");
  const written = [...group.querySelectorAll("text")].map((one) => one.textContent).join(" ");
  return description.includes(written) ? description : `${description} (${written})`;
}

// The label has the whole names, which the picture may have shortened.
function writeTooltip({ label, source }) {
  return [label, source && `From ${source}`].filter(Boolean).join("\n");
}

// Always set attributes in the same order, so that the same picture produces the same markup.
function dress(group, piece) {
  const tab = group.getAttribute("tabindex") ?? "-1";
  for (const name of group.getAttributeNames()) group.removeAttribute(name);
  group.dataset.key = piece.key;
  group.setAttribute("transform", `translate(${piece.x} ${piece.y})`);
  for (const name of ["kind", "name", "state", "actor", "event", "source"]) {
    if (piece[name] !== undefined) group.dataset[name] = piece[name];
  }
  if (piece.ring) group.dataset.changed = "true";
  if (piece.name) {
    group.setAttribute("role", "button");
    group.setAttribute("aria-label", nameButton(group, piece));
    group.setAttribute("tabindex", tab);
  }
}

export function drawing(send) {
  const svg = document.createElementNS(SVG, "svg");
  const layers = [GROUND, LINES, THINGS, LABELS].map(() => document.createElementNS(SVG, "g"));
  svg.append(...layers);
  const groups = {},
    motion = createMotion(layers);
  let head = {},
    whole = null,
    visible = null;
  const selectable = () => [...svg.querySelectorAll("g[data-name]")];
  const place = (event, inside = svg) => {
    const point = new DOMPoint(event.clientX, event.clientY).matrixTransform(
      inside.getScreenCTM().inverse(),
    );
    return [point.x, point.y];
  };
  const select = (group, event) => {
    // This piece contains many items, so the pointer's position identifies the one that was clicked.
    if (group.dataset.kind === "mosaic" && event) {
      const [x, y] = place(event, group);
      send({ command: "point", key: group.dataset.key, x, y });
    } else send({ command: "select", kind: group.dataset.kind, name: group.dataset.name });
  };
  const positions = watchScrolling(
    svg,
    () => whole,
    place,
    () => draw(whole),
  );
  const drawn = strokes(svg, send, () => head.strokes, place);
  svg.addEventListener("click", (event) => {
    if (drawn()) return;
    const group = event.target.closest("g[data-name]");
    if (group) select(group, event);
  });
  svg.addEventListener("keydown", (event) => {
    const group = event.target.closest("g[data-name]");
    if (!group || isNotebookKey(event)) return;
    const all = selectable(),
      at = all.indexOf(group);
    if (event.key === "Enter") select(group);
    else if (event.key === "ArrowDown") all[at + 1]?.focus();
    else if (event.key === "ArrowUp") all[at - 1]?.focus();
    else return;
    event.preventDefault();
  });
  // Highlight the item under the pointer in every view of the same cluster.
  const tell = (group) =>
    document.dispatchEvent(
      new CustomEvent("kl-hover", {
        detail: { desk: head.desk, kind: group?.dataset.kind, name: group?.dataset.name },
      }),
    );
  svg.addEventListener("pointerover", (event) => tell(event.target.closest("g[data-name]")));
  svg.addEventListener("pointerleave", () => tell(null));
  function hover({ desk, kind, name }) {
    if (desk !== head.desk) return;
    for (const group of svg.querySelectorAll("g[data-hover]")) delete group.dataset.hover;
    if (!name) return;
    for (const group of selectable()) {
      if (group.dataset.kind === kind && group.dataset.name === name) group.dataset.hover = "true";
    }
  }
  // `slow` stretches the animations. Without it, nothing moves.
  function draw(picture, slow) {
    const before = visible,
      after = applyScrolling(picture, positions),
      selected = picture.head.selected;
    [whole, visible] = [picture, after];
    const { drawn, moved, gone } = difference(before, after);
    const fresh = new Set(drawn);
    head = after.head;
    // Another width or another view is laid out anew, so its pieces have not moved.
    const isAnimated = slow && before?.width === after.width && before.head.kind === head.kind;
    svg.setAttribute("viewBox", `0 0 ${after.width} ${after.height}`);
    svg.style.setProperty("--wide", `${after.width}px`);
    svg.setAttribute("role", "group");
    svg.setAttribute("aria-label", after.head.alt);
    for (const key of gone) {
      if (isAnimated && groups[key] && before.pieces[key].glides) motion.leave(groups[key], slow);
      else groups[key]?.remove();
      delete groups[key];
    }
    for (const key of new Set([...drawn, ...moved])) {
      const piece = after.pieces[key];
      if (piece.passing) continue;
      let group = groups[key];
      if (!group) group = groups[key] = document.createElementNS(SVG, "g");
      if (fresh.has(key)) {
        group.innerHTML = piece.body;
        const tooltip = writeTooltip(piece);
        if (tooltip)
          group.appendChild(document.createElementNS(SVG, "title")).textContent = tooltip;
      }
      if (isAnimated && !piece.way) motion.enter(group, before.pieces[key], piece, slow);
      dress(group, piece);
    }
    const differs = new Set(after.head.differs ?? []);
    const places = layers.map(() => null);
    for (const key of after.order) {
      const piece = after.pieces[key],
        group = groups[key];
      if (piece.passing) continue;
      const at = piece.layer ?? THINGS,
        layer = layers[at];
      const next = places[at] ? places[at].nextSibling : layer.firstChild;
      if (next !== group) layer.insertBefore(group, next);
      places[at] = group;
      if (differs.has(key)) group.dataset.differs = "true";
      else if (group.dataset.differs) delete group.dataset.differs;
      const chosen =
        selected && group.dataset.kind === selected.kind && group.dataset.name === selected.name;
      if (chosen) group.setAttribute("class", "kl-selected");
      else if (group.hasAttribute("class")) group.removeAttribute("class");
    }
    // Tab enters the picture at the selection or the first pod, and the arrow keys lead on.
    const all = selectable();
    const find = (selector) => all.find((group) => group.matches(selector));
    const entry = find(".kl-selected") ?? find("[data-kind=Pod]") ?? all[0];
    for (const group of all) group.setAttribute("tabindex", group === entry ? 0 : -1);
  }
  return { svg, draw, hover, ...motion };
}
